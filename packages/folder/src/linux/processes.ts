/* Calls on processes that Node.js lacks. */
export {};
