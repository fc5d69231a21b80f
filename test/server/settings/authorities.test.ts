import assert from "node:assert/strict";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { join } from "node:path";
import { test } from "node:test";
import { createProviderFetch } from "../../../node/api/identity/provider-fetch.ts";
import { systemClock } from "../../../node/base/clock.ts";
import { createLogger } from "../../../node/base/telemetry/logger.ts";
import { S3Store } from "../../../node/remote/s3/s3-store.ts";
import { createHttpPost } from "../../../node/service/events/http-post.ts";
import { settingsFor } from "../../remote/support/real-stores.ts";
import { lacksOpenssl, TestAuthority } from "../../support/certificates.ts";
import { useCheapKeyDerivation } from "../../support/cheap-key-derivation.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { temporaryFolder } from "../../support/serve.ts";
import { InProcessServer, rootVariables } from "../in-process-server.ts";

useCheapKeyDerivation();

test("Authorities: the provider, remotes and webhooks trust certs/CAs", { skip: lacksOpenssl }, async (t) => {
  const configDir = temporaryFolder(t);
  const authority = new TestAuthority(configDir);
  const { certificate, key } = authority.issue();
  const service = createServer({ cert: readFileSync(certificate), key: readFileSync(key) }, (_, response) =>
    response.end(),
  );
  const url = `https://127.0.0.1:${await listenOnFreePort(service)}`;
  const connect = async () => {
    const remote = new S3Store({ ...settingsFor(url), random: () => 0 });
    t.after(() => remote.close());
    const results = await Promise.allSettled([
      createProviderFetch(url, { clock: systemClock, logger: createLogger({}, "silent"), proxyVariables: {} })(url),
      remote.put("a", Buffer.alloc(1), t.signal),
      createHttpPost()({ url, token: undefined, body: "{}" }, t.signal),
    ]);
    return results.map(({ status }) => status);
  };
  assert.deepEqual(await connect(), ["rejected", "rejected", "rejected"]);
  const folder = join(configDir, "certs", "CAs");
  mkdirSync(join(folder, "..data"), { recursive: true });
  copyFileSync(authority.caFile, join(folder, "ours.crt"));
  writeFileSync(join(folder, "notes.txt"), "no certificate");

  const server = await InProcessServer.create(t);
  await server.start(rootVariables(), { configDir });

  assert.deepEqual(await connect(), ["fulfilled", "fulfilled", "fulfilled"]);
  assert.match(server.log.join(), /an authority is not trusted: \S*notes.txt/);
});
