import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { systemdUnit } from "../../cli/setup/systemd-unit.ts";

test("Server: its systemd unit differs from that of deposito init only in the command", () => {
  const shipped = readFileSync(new URL("../../cluster-config/deposito.service", import.meta.url), "utf8");
  assert.equal(shipped, systemdUnit("deposito server /var/lib/deposito --existing"));
});

test("Lend: its systemd unit has the server's sandbox, and neither begins a loan nor prints the key", () => {
  const shipped = readFileSync(new URL("../../cluster-config/deposito-lend.service", import.meta.url), "utf8");
  const sandboxOf = (unit: string) => unit.slice(unit.indexOf("UMask="));
  assert.equal(sandboxOf(shipped), sandboxOf(systemdUnit("")));
  assert.match(shipped, /^ExecStart=deposito lend (\S+) --hide-key\nRestart=always$[^]*^ReadWritePaths=\1$/m);
});
