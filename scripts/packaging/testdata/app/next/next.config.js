// A server that is deployed without the project's node_modules.
module.exports = { output: 'standalone' };
