import assert from "node:assert/strict";
import { test } from "node:test";
import { shareLink } from "../../../../client/operations/share-link.ts";
import { requestTarget } from "../../../../node/api/request-target.ts";
import { parseSignatureV4, verifySignatureV4 } from "../../../../node/api/s3/auth/signature-v4.ts";
import { S3Error } from "../../../../node/s3-format/errors.ts";

test("Share link: a link is valid until it expires, for any file name", () => {
  const now = new Date("2026-12-20T10:15:00Z");
  for (const name of ["cat.jpg", "Férias 2024/a b+c&d=(1)'*!.txt", "100%/%2F"]) {
    const file = { s3: "http://n1:4201", clientId: "client", secret: "secret", name, seconds: 60, now };
    const url = new URL(shareLink(file));
    const target = requestTarget(url.href);
    assert.equal(decodeURIComponent(target.path), `/all-files/${name}`);
    const request = { method: "GET", headers: { host: url.host }, rawHeaders: ["Host", url.host] };
    const signed = { request, target, query: new Map(url.searchParams) };
    const parsed = parseSignatureV4(signed, now.getTime() + 60_000);
    assert.ok(parsed);
    verifySignatureV4(parsed, signed, "secret");
    assert.throws(() => parseSignatureV4(signed, now.getTime() + 61_000), S3Error);
  }
});
