import assert from "node:assert/strict";
import { test } from "node:test";
import { silentLogger } from "../../node/base/telemetry/logger.ts";
import { readMemberAddresses, writeMemberAddresses } from "../../node/storage/member-addresses-file.ts";
import { failAt, spyDisk } from "./spy-disk.ts";
import { layout, node } from "./support.ts";
import { simulatedLocation } from "./test-disks.ts";

test("Members file: an unreadable file yields no addresses and a warning, and is kept", async (t) => {
  const { path: dataDir, disk } = simulatedLocation();
  await disk.makeDirectory(dataDir);
  const warn = t.mock.fn();
  const file = { dataDir, disk: spyDisk(disk), logger: { ...silentLogger, warn } };
  const addresses = [{ id: node("n2"), peer: { host: "127.0.0.1", port: 7000 } }];
  await writeMemberAddresses(file, addresses);

  const heal = failAt(file.disk, "sizeAt", layout(dataDir).members);
  assert.deepEqual(await readMemberAddresses(file), []);
  assert.match(warn.mock.calls[0]?.arguments[1], /cannot be read/);
  heal();
  assert.deepEqual(await readMemberAddresses(file), addresses);
});
