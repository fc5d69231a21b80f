import assert from "node:assert/strict";
import { test } from "node:test";
import { baseUrlOf, formatAddress, isWildcardAddress } from "../../node/base/addresses.ts";

test("Addresses: an IPv6 address is bracketed to separate it from the port, in text and in URLs", () => {
  assert.equal(formatAddress({ host: "::1", port: 4001 }), "[::1]:4001");
  assert.equal(formatAddress({ host: "n1.test", port: 4001 }), "n1.test:4001");
  assert.equal(baseUrlOf({ host: "fd00::2", port: 443 }, { isSecure: true }), "https://[fd00::2]:443");
  assert.equal(baseUrlOf({ host: "10.0.0.1", port: 4001 }, { isSecure: false }), "http://10.0.0.1:4001");
});

test("Addresses: the wildcard address is recognised in every notation", () => {
  for (const host of ["0.0.0.0", "0", "::", "0:0:0:0:0:0:0:0", "::0", "::ffff:0.0.0.0"])
    assert.ok(isWildcardAddress(host), host);
  for (const host of ["10.0.0.0", "127.0.0.1", "::1", "n0", "localhost", "fe80::1%eth0"])
    assert.ok(!isWildcardAddress(host), host);
});
