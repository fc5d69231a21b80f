/** The receiver of `events.ts`, in its own process so that it does not delay the load generator's event loop. */

import { createServer } from "node:http";

let [accepted, isDown] = [0, false];

createServer((request, response) => {
  if (request.method === "POST") {
    request.resume().on("end", () => {
      if (!isDown) accepted += 1;
      response.writeHead(isDown ? 503 : 200, { "content-length": 0 }).end();
    });
    return;
  }
  if (request.method === "PUT") isDown = request.url === "/down";
  response.end(String(accepted));
}).listen(Number(process.argv[2]), "127.0.0.1");
