import assert from "node:assert/strict";
import { after, test } from "node:test";
import { http } from "../../../../model/requests.ts";
import { type Request, startNodes } from "../../../../model/server.ts";
import { useCheapKeyDerivation } from "../../../../support/cheap-key-derivation.ts";

useCheapKeyDerivation();

const nodes = await startNodes();
after(() => nodes.close());
const password = "a long password";
const names = ["docs/open/a.pdf", "docs/taxes/b.txt"];
const reading = (prefix: string) => [{ prefix, actions: ["list", "get"] }];
const statement = (Effect: string, pattern: string, more = {}) => ({
  document: JSON.stringify({
    Statement: [{ Effect, Action: "s3:GetObject", Resource: `arn:aws:s3:::${pattern}`, ...more }],
  }),
});

async function send(request: Request): Promise<void> {
  const { status, text } = await nodes.send({ ...request, headers: { ...request.headers, "deposito-consent": "*" } });
  assert.ok(status < 300, text);
}

for (const name of names) await send({ ...http("PUT", `files/${name}`), body: "bytes" });
await send(http("PUT", "policies/no-taxes", statement("Deny", "docs/taxes/*")));
await send(http("PUT", "policies/pdfs", statement("Allow", "docs/*.pdf")));

const Principal = { AWS: "arn:aws:iam:::user/dora" };
const makers = {
  ana: { limit: "a right to a subfolder", user: { rights: reading("docs/open/") } },
  bob: { limit: "a Deny", user: { rights: reading("docs/"), policies: ["no-taxes"] } },
  cleo: { limit: "a pattern", user: { rights: [{ prefix: "docs/", actions: ["list"] }], policies: ["pdfs"] } },
  dora: { limit: "a bucket's policy", user: { rights: reading("docs/") } },
};

for (const [name, { limit, user }] of Object.entries(makers))
  test(`Folder links: a link reaches no further when its maker is no longer limited by ${limit}`, async () => {
    await send(http("POST", "users", { name, password, ...user }));
    if (name === "dora")
      await send(http("PUT", "bucket-policies/docs", statement("Deny", "docs/taxes/*", { Principal })));
    const maker = { clientId: name, secret: password };
    const created = await nodes.sendAs(http("POST", "folder-links", { folder: "docs/", kind: "view" }), maker);
    const [clientId = "", secret = ""] = JSON.parse(created.text).url.split("/").at(-1).split(".");
    await send(http("PATCH", `users/${name}`, { rights: reading("docs/"), policies: [] }));
    await send(http("DELETE", "bucket-policies/docs"));
    const reads = (as: typeof maker) =>
      Promise.all(names.map(async (each) => (await nodes.sendAs(http("GET", `files/${each}`), as)).status === 200));
    assert.deepEqual(
      [await reads(maker), await reads({ clientId, secret })],
      [
        [true, true],
        [true, false],
      ],
    );
    assert.match((await nodes.sendAs(http("GET", "records?prefix=docs/"), { clientId, secret })).text, /a\.pdf/);
  });
