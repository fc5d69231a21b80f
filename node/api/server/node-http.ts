/**
 * The values that the server needs from `node:http`. An `import` of that module reads all of its exports, and reading
 * `WebSocket` loads Node's HTTP client, which costs 7 MiB of memory.
 */

export const { createServer, IncomingMessage, ServerResponse, STATUS_CODES } = process.getBuiltinModule("node:http");
