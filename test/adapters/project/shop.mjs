/** The functions that the manual's listings leave to their reader. */
export const importOrders = async () => 'imported';
export const findUser = async ({ password }) => (password === 'right' ? 'ada' : undefined);
export const homePage = (user = 'nobody', message = 'no message') => `
  <title>${user}, ${message}</title>
  <link rel="icon" href="data:,">
  <form name="reload" action="/"></form>
  <form name="wrong" action="/login" method="post"><input name="password" value="wrong"></form>
  <form name="login" action="/login" method="post"><input name="password" value="right"></form>
  <form name="logout" action="/logout" method="post"></form>`;
