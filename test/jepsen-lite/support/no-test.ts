/** A module whose default export is not a test of a state machine. */
const nothing: object = {};
export default nothing;
