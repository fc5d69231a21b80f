import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import { BodyReader, pieceBytes } from "../../../node/service/deposit/body-reader.ts";
import { chunksOf, someBytes } from "../../support/in-process-cluster.ts";

test("Body reader: a drain after a failed attempt includes the pieces that the attempt had taken or asked for", async () => {
  const bytes = someBytes(2_000_000);
  const declared = { body: chunksOf(bytes), declaredBytes: bytes.length, declaredSha256: undefined, metadata: {} };
  const body = new BodyReader(declared, bytes.length);
  const next = () => body.next(() => pieceBytes.medium);
  await next();
  await body.hashOldest(true);
  await next();
  void next();
  assert.deepEqual(await body.drain(), { sizeBytes: bytes.length, sha256: hash("sha256", bytes) });
  await body.close();
});
