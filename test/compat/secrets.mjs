/** The secrets of the clusters in these checks. They protect nothing else. */
export const SECRET = 'compat-only-0123456789abcdefghijklmnopqrstuvwxyz';
export const NEXT_SECRET = 'compat-next-9876543210zyxwvutsrqponmlkjihgfedcba';
