import assert from "node:assert/strict";
import { test } from "node:test";
import { newBlobId, newClientId } from "../../../node/base/ids.ts";
import { uploadName } from "../../../node/catalog/model/multipart-names.ts";
import { parseFileName } from "../../../node/catalog/model/names.ts";
import { sha256Of } from "../../support/sha256.ts";
import { failsWith, pair } from "../support/pair.ts";

const upload = { clientId: newClientId(), name: uploadName({ id: "a".repeat(33), target: "bin/é" }) };

test("follower: a peer learns of a part, and answers with the digest of the parts or that it has none", async () => {
  const [partId, sha256] = [newBlobId(), sha256Of(Buffer.from("parts"))];
  const noted: unknown[] = [];
  const { coordinator, holder } = await pair({
    follower: {
      notePart: async (...args) => void noted.push(args),
      maskedSha256: async (_, [first]) => (first === partId ? sha256 : undefined),
    },
  });
  const follower = coordinator.client().follower(holder.id);
  await follower.notePart(upload, 7);
  await assert.rejects(follower.notePart({ ...upload, name: parseFileName("bin/a") }, 1), failsWith("peer-refused"));
  assert.deepEqual(noted, [[upload, 7]]);
  assert.equal(await follower.maskedSha256(upload, [partId]), sha256);
  assert.equal(await follower.maskedSha256(upload, [newBlobId()]), undefined);
});
