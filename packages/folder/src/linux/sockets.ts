/* Calls on sockets that Node.js lacks. */
export {};
