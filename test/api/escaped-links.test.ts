import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutLinkSecret } from "../../node/api/escaped-links.ts";
import { recordingLogger } from "../support/recording-logger.ts";
import { until } from "../support/until.ts";
import { startApi } from "./support/running-api.ts";

const { logger, lines } = recordingLogger("info");
const { cluster, service, http } = await startApi({ logger, allowsUndocumented: true });
const link = `link-0123456789.${"Secret".repeat(3)}abc-`;

test("Mailed links: a link ends in a letter or digit, and that secret opens it", async () => {
  const wanted = { kind: "upload", folder: "inbox/", expiresInSeconds: 60, limitBytes: 5000 } as const;
  for (const last of "-_") {
    const credentials = { clientId: crypto.randomUUID(), secret: last.repeat(43) };
    const { link: made, secret } = await service.folderLinks.create(cluster.grant, wanted, { credentials });
    assert.match(secret, /^[-_]{21}[a-z\d]$/i);
    assert.equal((await service.authenticate({ clientId: made.name ?? "", secret })).isGuest, true);
  }
});

test("Mailed links: an escaped # leads back to the link, also under a proxy's path", async () => {
  for (const path of [`/console%23/link/${link}/sub/a%20b`, `/console%23%2Flink%2F${link}/sub/a%20b`]) {
    const { status, headers } = await http.get(path);
    assert.deepEqual([status, headers["cache-control"], headers["referrer-policy"]], [302, "no-store", "no-referrer"]);
    const next = new URL(String(headers["location"]), `https://proxy.test/store${path}`);
    assert.equal(next.href, `https://proxy.test/store/console#/link/${link}/sub/a%20b`);
  }
});

test("Mailed links: a secret in the path is in no record and no log", async (t) => {
  const { mock } = t.mock.method(service.requests.local, "add");
  const path = `/console%23/link/${link}`;
  await http.get(path);
  await http.post(path);
  await http.get(path).set("service-worker", "script");
  await http.get(`/v1/files/a${path}`);
  await until("the failures are recorded", () => mock.callCount() === 3);
  assert.doesNotMatch(JSON.stringify([mock.calls.map((call) => call.arguments), lines]), /SecretSecret/);
  assert.equal(withoutLinkSecret(`/store${path}/a`), "/store/console%23/link/link-0123456789.…/a");
});
