import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { readServerDirectory, serverLayout } from "../../node/server/directory/server-directory.ts";
import { lostTlsWarnings, previousStart, recordOfStart } from "../../node/server/last-start.ts";
import { useCheapKeyDerivation } from "../support/cheap-key-derivation.ts";
import { temporaryFolder } from "../support/serve.ts";
import { InProcessServer } from "./in-process-server.ts";

useCheapKeyDerivation();

const certificate = "/etc/certs/public.crt";

test("Lost TLS: each start warns, until TLS is back or a week has passed", (t) => {
  const layout = serverLayout(temporaryFolder(t));
  mkdirSync(layout.state);
  writeFileSync(layout.lastStart, "damaged");
  const address = { host: "127.0.0.1", port: 1 };
  const warnsOn = (day: number, tls?: string) => {
    const start = recordOfStart(
      previousStart(layout),
      { api: address, s3: address, certificate: tls },
      day * 86_400_000,
    );
    writeFileSync(layout.lastStart, JSON.stringify(start));
    return lostTlsWarnings(start).length > 0;
  };

  assert.deepEqual([warnsOn(0), warnsOn(1, certificate), warnsOn(50), warnsOn(56)], [false, false, true, true]);
  assert.deepEqual([warnsOn(56, certificate), warnsOn(60), warnsOn(66), warnsOn(67)], [false, true, true, false]);
});

test("Lost TLS: the server logs the warning, with the flag that brings TLS back", async (t) => {
  const server = await InProcessServer.create(t);
  await server.start();
  const { layout, lastStart } = readServerDirectory(server.directory);
  writeFileSync(layout.lastStart, JSON.stringify({ ...lastStart, certificate }));

  await server.start();

  assert.match(server.logged.join("\n"), /had TLS and now serves plain HTTP.*--certs-dir \/etc\/certs\./);
  assert.equal(readServerDirectory(server.directory).apiUrl, server.apiUrl);
});
