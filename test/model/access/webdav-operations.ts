/** WebDAV's methods in the access sequences. They need the same rights as the HTTP API's. */
import { texts } from "../listings.ts";
import { parentOf } from "../steps.ts";
import { dav, lockInfo } from "../webdav-requests.ts";
import type { Action } from "./accounts.ts";
import {
  all,
  type Context,
  enough,
  type Operation,
  onBucket,
  onName,
  open,
  type Rule,
  seesRecord,
  verdictOf,
  writesTarget,
} from "./operation.ts";

/** WebDAV first looks up what a URL means, which a key that only writes cannot. */
const findsName = enough(onName("get"));
const transfer = (method: string, rule: Rule): Operation => ({
  // Consent must give no right.
  request: ({ name, to }) => dav(method, name, { destination: `/dav/${to}`, "deposito-consent": "*" }),
  rule: all(rule, writesTarget),
});

const listsWhole: Rule = ({ may, mayWithin }, { folder }) =>
  folder === "" ? "open" : may("list", folder) ? "allowed" : mayWithin("list", folder) ? "open" : "refused";

/** A bucket that a key's rights name already exists for that key, so its `MKCOL` gets 405. */
const seesTopFolder: Rule = ({ may }) => verdictOf(may("list", ""));

/** The checks know only the names of `markers.ts`, so a new folder stays empty. */
const emptyFolder = ({ bucket }: Context) => `${bucket}/empty/`;
const folderTransfer = (method: string, into: string, needed: Action): Operation => ({
  request: (context) => dav(method, emptyFolder(context), { destination: `/dav/${context.bucket}/${into}` }),
  rule: ({ may }, context) =>
    may(needed, emptyFolder(context)) && may("add", `${context.bucket}/${into}`) ? "open" : "refused",
  after: ["davMakeFolder"],
});

export const davOperations = {
  davGet: { request: ({ name }) => dav("GET", name), rule: onName("get") },
  davHead: { request: ({ name }) => dav("HEAD", name), rule: onName("get") },
  davProperties: { request: ({ name }) => dav("PROPFIND", name, { depth: "0" }), rule: seesRecord },
  davList: {
    request: ({ folder }) => dav("PROPFIND", folder, { depth: "1" }),
    rule: listsWhole,
    shows: ["list"],
    hasPrefix: true,
  },
  davPut: { request: ({ to, marker }) => dav("PUT", to, {}, marker("bytes")), rule: writesTarget },
  davSetProperty: {
    request: ({ name, marker }) =>
      dav(
        "PROPPATCH",
        name,
        {},
        `<propertyupdate xmlns="DAV:"><set><prop><note xmlns="urn:test">${marker("metadata")}</note></prop></set></propertyupdate>`,
      ),
    rule: all(onName("put"), findsName),
    refusal: /403 Forbidden/,
  },
  davCopy: transfer("COPY", onName("get")),
  davMove: transfer("MOVE", onName("get", "delete")),
  davDelete: { request: ({ name }) => dav("DELETE", name), rule: all(onName("delete"), findsName) },
  davLock: {
    // The lock lasts for the next step, and no longer.
    request: ({ name }) => dav("LOCK", name, { timeout: "Second-90" }, lockInfo("shared")),
    rule: all(onName("put"), findsName),
  },
  davUnlock: {
    async request({ name, askOwner }) {
      const { text } = await askOwner(dav("PROPFIND", name, { depth: "0" }));
      const token = texts(text, "D:href").findLast((href) => href?.startsWith("opaquelocktoken:"));
      return dav("UNLOCK", name, { "lock-token": `<${token}>` });
    },
    // It depends on who holds the lock, which `../webdav.ts` models.
    rule: open,
    after: ["davLock"],
  },
  davMakeFolder: {
    request: (context) => dav("MKCOL", emptyFolder(context)),
    rule: ({ may }, context) => (may("add", emptyFolder(context)) ? "open" : "refused"),
  },
  davCopyFolder: folderTransfer("COPY", "copied/", "get"),
  davMoveFolder: folderTransfer("MOVE", "moved/", "delete"),
  davDeleteFolder: {
    request: ({ name }) => dav("DELETE", parentOf(name)),
    rule: all(({ may }, { name }) => verdictOf(may("delete", parentOf(name))), open),
  },
  davMakeBucket: {
    request: ({ bucket }) => dav("MKCOL", `${bucket}/`),
    // As in the other APIs, a key that may add files anywhere in a bucket may create it too.
    rule: enough(onBucket("bucket", "list", "configure"), seesTopFolder),
  },
} satisfies Record<string, Operation>;
