/** Translates WebDAV's steps into requests, and reads their responses. */
import { text, texts } from "./listings.ts";
import type { Request } from "./server.ts";
import { bytesOf, type DavStep } from "./steps.ts";
import type { DavLock } from "./store.ts";

export function dav(method: string, path: string, headers: Record<string, string> = {}, body = ""): Request {
  return { api: "http", method, path: `/dav/${path}`, headers, body };
}

export const lockInfo = (scope: "exclusive" | "shared"): string =>
  `<lockinfo xmlns="DAV:"><lockscope><${scope}/></lockscope><locktype><write/></locktype></lockinfo>`;

const unknownToken = "opaquelocktoken:00000000-0000-4000-8000-000000000000";

/** `locks` are all that were ever taken, the oldest first. */
export function davRequestFor(step: DavStep, locks: readonly DavLock[]): Request {
  // The last list always holds, so the header only hands in tokens: also ended ones, and those of other keys.
  const lists = [...locks.map(({ token }) => `(<${token}>)`), "(Not <DAV:no-lock>)"];
  const send = (method: string, path: string, headers: Record<string, string> = {}, body = "") =>
    dav(method, path, { ...(step.tokens && { if: lists.join(" ") }), ...headers }, body);
  const tokenOf = (path: string) => `<${locks.findLast(({ root }) => root === path)?.token ?? unknownToken}>`;
  const timeout = "seconds" in step ? `Second-${step.seconds}` : "Infinite";
  const method = step.operation.startsWith("davCopy") ? "COPY" : "MOVE";
  switch (step.operation) {
    case "davGet":
      return send("GET", step.name);
    case "davList":
      return send("PROPFIND", step.folder, { depth: "1" });
    case "davPut":
      return send("PUT", step.name, { "content-type": "text/plain" }, bytesOf(step.size));
    case "davDelete":
      return send("DELETE", step.name);
    case "davCopy":
    case "davMove":
      return send(method, step.name, { destination: `/dav/${step.to}`, ...(step.keeps && { overwrite: "F" }) });
    case "davMakeFolder":
      return send("MKCOL", step.folder);
    case "davDeleteFolder":
      return send("DELETE", step.folder);
    case "davCopyFolder":
    case "davMoveFolder":
      return send(method, step.from, { destination: `/dav/${step.into}`, ...(step.replaces && { overwrite: "T" }) });
    case "davLock": {
      const headers = { timeout, ...(step.shallow && { depth: "0" }) };
      return send("LOCK", step.path, headers, lockInfo(step.shared ? "shared" : "exclusive"));
    }
    case "davRenew":
      return send("LOCK", step.path, { timeout, if: `(${tokenOf(step.path)})` });
    case "davUnlock":
      return send("UNLOCK", step.path, { "lock-token": tokenOf(step.path) });
  }
}

/** The XML of each entry of a `PROPFIND` response, by name. */
export function davEntries(xml: string): readonly (readonly [name: string, xml: string])[] {
  const entries = xml.split("<D:response>").slice(1);
  return entries.map((each) => [decodeURIComponent(String(text(each, "D:href"))).slice("/dav/".length), each]);
}

/** In the form of the model's `davListing`. */
export function readDavListing(xml: string): readonly string[] {
  return davEntries(xml)
    .map(([name, each]) => {
      const tokens = texts(each, "D:href").filter((href) => href?.startsWith("opaquelocktoken:"));
      const size = each.includes("<D:collection/>") ? "folder" : text(each, "D:getcontentlength");
      return [name, size, ...tokens.map(String).toSorted()].join(" ");
    })
    .toSorted();
}
