/** Parses and validates the node addresses given on the command line, in the environment or in a profile. */

import { CommandError } from "../errors/command-error.ts";

const addressForm = "write it as http://HOST:PORT, with the console's port";

/**
 * Returns the URLs for input such as `127.0.0.1:4001` or `http://a:4001,http://b:4001`.
 * @throws {CommandError} `usage`
 */
export function parseEndpoints(text: string): string[] {
  const endpoints = text
    .split(/[\s,]+/)
    .filter((part) => part !== "")
    .map(parseEndpoint);
  if (endpoints.length > 0) return endpoints;
  throw new CommandError("usage", "no node address was given", addressForm);
}

function parseEndpoint(text: string): string {
  const refuse = (hint: string) => new CommandError("usage", `${text} is not the address of a node`, hint);
  // `URL` reads a number as an IPv4 address: 4001 would become 0.0.15.161.
  const [, number] = /^(?:https?:\/\/)?(\d+)(?=[:/]|$)/i.exec(text) ?? [];
  if (number !== undefined) throw refuse(`give a host with the port: http://127.0.0.1:${number}`);
  const url = URL.parse(/^[a-z][a-z\d+.-]*:\/\//i.test(text) ? text : `http://${text}`);
  const isPlain = url?.hostname && url.search === "" && url.hash === "" && url.username === "";
  if (!isPlain || !/^https?:$/.test(url.protocol)) throw refuse(addressForm);
  return url.href.replace(/(?<!\/)\/+$/, "");
}
