/** A valid request for each of WebDAV's methods, on files and on folders. */

import { type Account, content } from "../support/account.ts";
import { maxBytes, type Xml, xml } from "../support/bodies.ts";
import { Fields, optional, type Pairs } from "../support/fields.ts";
import type { Scenario } from "../support/scenario.ts";
import type { RequestSpec } from "../support/write-request.ts";
import { fileTag, past } from "./headers.ts";

interface Parts {
  readonly name: string;
  readonly headers?: Pairs;
  readonly body?: string | Xml;
}

function requestOf(method: string, { name, headers = {}, body }: Parts, fields: Fields): RequestSpec {
  const text = typeof body === "object" ? xml(fields, body, maxBytes.shortBody) : body;
  return { route: `${method} /dav/{name}`, params: { name }, headers, ...(text !== undefined && { body: text }) };
}

function scenario(method: string, title: string, prepare: (account: Account) => Parts | Promise<Parts>): Scenario {
  return {
    name: `${method} /dav/{name} (${title})`,
    async prepare(account) {
      const parts = await prepare(account);
      return (fields) => requestOf(method, parts, fields);
    },
  };
}

const file = ({ fileName }: Account) => ({ name: fileName });
const folder = ({ bucket }: Account) => ({ name: `${bucket}/folder/` });
const newName = ({ bucket }: Account) => `${bucket}/folder/uniq.txt`;
const to = (name: string) => ({ destination: `http://localhost/dav/${name}`, overwrite: "T" });

const note = 'note xmlns="urn:uniq"';
const lockInfo: Xml = {
  'lockinfo xmlns="DAV:"': { lockscope: { exclusive: "" }, locktype: { write: "" }, owner: { href: "somebody" } },
};

/** Returns the token, in angle brackets. */
function lockFile(account: Account): Promise<string> {
  return account.setUpFor("lock-token", requestOf("LOCK", { ...file(account), body: lockInfo }, new Fields()));
}

export const webdavScenarios: readonly Scenario[] = [
  scenario("OPTIONS", "a folder", folder),
  scenario("GET", "a file", file),
  scenario("HEAD", "a file", file),
  scenario("PROPFIND", "a listing", (account) => ({
    ...folder(account),
    headers: { depth: "1" },
    body: { 'propfind xmlns="DAV:"': { prop: { getetag: "", "quota-available-bytes": "", [note]: "" } } },
  })),
  scenario("PROPFIND", "all of a file", (account) => ({
    ...file(account),
    headers: { depth: "0" },
    body: { 'propfind xmlns="DAV:"': { allprop: "", include: { lockdiscovery: "" }, propname: optional("") } },
  })),
  scenario("PUT", "new", (account) => ({ name: newName(account), body: content })),
  scenario("PUT", "locked", async (account) => ({
    ...file(account),
    headers: { if: `</dav/${account.fileName}> (${await lockFile(account)} [${fileTag}]) (Not <DAV:no-lock>)` },
    body: content,
  })),
  scenario("DELETE", "a file", file),
  scenario("DELETE", "a folder", folder),
  scenario("MKCOL", "a folder", ({ bucket }) => ({ name: `${bucket}/folder/uniq/` })),
  ...["COPY", "MOVE"].flatMap((method) => [
    scenario(method, "a file", (account) => ({ ...file(account), headers: to(newName(account)) })),
    scenario(method, "a folder", (account) => ({ ...folder(account), headers: to(`${account.bucket}/uniq/`) })),
  ]),
  scenario("PROPPATCH", "a file", (account) => {
    const time = { 'Win32LastModifiedTime xmlns="urn:schemas-microsoft-com:"': new Date(past).toUTCString() };
    const changes = { set: { prop: { [note]: { line: "a note" }, ...time } }, remove: { prop: { other: "" } } };
    return { ...file(account), body: { 'propertyupdate xmlns="DAV:"': changes } };
  }),
  scenario("LOCK", "a free name", (account) => ({ name: newName(account), body: lockInfo })),
  scenario("LOCK", "a renewal", async (account) => ({
    ...file(account),
    headers: { if: `(${await lockFile(account)})` },
  })),
  scenario("UNLOCK", "a file", async (account) => ({
    ...file(account),
    headers: { "lock-token": await lockFile(account) },
  })),
];
