/**
 * Stands in for a container engine's name server: `name-server-child.ts ADDRESS FOLDER`. The folder has an empty file
 * `NAME@IPV4` for each name of each running container.
 */

import { createSocket } from "node:dgram";
import { readdirSync } from "node:fs";

const [address, folder = ""] = process.argv.slice(2);
const headerBytes = 12;
const flags = { found: 0x8180, noSuchName: 0x8183 };
/** The question's name, type A, class IN, 600 s to live, and 4 bytes of data. */
const recordHead = [0xc0, headerBytes, 0, 1, 0, 1, 0, 0, 2, 88, 0, 4];
const socket = createSocket("udp4");

// RFC 1035 §4.1, for a question about the A record of a name with one label.
socket.on("message", (query, sender) => {
  const prefix = `${query.toString("latin1", headerBytes + 1, query.indexOf(0, headerBytes))}@`;
  const records = readdirSync(folder)
    .filter((file) => file.startsWith(prefix))
    .map((file) => Buffer.from([...recordHead, ...file.slice(prefix.length).split(".").map(Number)]));
  const response = Buffer.concat([query, ...records]);
  response.writeUInt16BE(records.length > 0 ? flags.found : flags.noSuchName, 2);
  response.writeUInt16BE(records.length, 6);
  socket.send(response, sender.port, sender.address);
});
socket.bind(53, address);
