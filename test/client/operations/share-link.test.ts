import assert from "node:assert/strict";
import { test } from "node:test";
import { DepositoClient } from "../../../client/index.ts";

/** Returns the lifetime of a link that is created with the key `mine`. */
async function secondsOf(keys: () => Response): Promise<string | null> {
  const responses: Readonly<Record<string, () => Response>> = {
    "/v1/records/a": () => Response.json({ name: "a", sha256: "0", placement: [], state: "safe" }),
    "/v1/cluster": () => Response.json({ nodes: [], s3: "http://n1:4201" }),
    "/v1/keys": keys,
  };
  const fetch: typeof globalThis.fetch = async (input) => {
    const { pathname } = new URL(new Request(input).url);
    return responses[pathname]?.() ?? assert.fail(pathname);
  };
  const client = new DepositoClient({ endpoints: ["http://n1:4001"], clientId: "mine", secret: "secret", fetch });
  return new URL(await client.share("a", { seconds: 7 * 86_400 })).searchParams.get("X-Amz-Expires");
}

test("Client: a link expires no later than the key that signs it", async () => {
  const inMinutes = (minutes: number) => new Date(Date.now() + 60_000 * minutes + 500).toISOString();
  const [mine, other] = [
    { keyId: "mine", endsAt: inMinutes(60) },
    { keyId: "other", endsAt: inMinutes(1) },
  ];
  const seconds = Number(await secondsOf(() => Response.json({ keys: [other, mine] })));
  assert.ok(seconds > 60 && seconds <= 3600, `${seconds}`);
  assert.equal(await secondsOf(() => Response.json({ keys: [other, { ...mine, endsAt: null }] })), "604800");
  assert.equal(await secondsOf(() => Response.json({ keys: [other] })), "604800");
});

test("Client: links also work with nodes of a release without keys", async () => {
  const problem = { type: "/problems/not-found", title: "Not found", status: 404, detail: "" };
  const headers = { "content-type": "application/problem+json" };
  assert.equal(await secondsOf(() => new Response(JSON.stringify(problem), { status: 404, headers })), "604800");
});
