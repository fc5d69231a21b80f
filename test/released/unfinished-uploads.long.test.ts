import assert from "node:assert/strict";
import { test } from "node:test";
import { uploadIdOf } from "../api/s3/support/responses.ts";
import { sha256Of } from "../support/sha256.ts";
import { buildCandidate, buildRelease, lastRelease, skipWithout } from "./builds.ts";
import { Side } from "./sequences/side.ts";

const partBytes = 5 * 2 ** 20;

async function startUpload(side: Side, name: string, encryption: Readonly<Record<string, string>>) {
  const created = await side.send({ api: "s3", method: "POST", path: `/${name}?uploads`, headers: encryption });
  const path = `/${name}?uploadId=${uploadIdOf(created)}`;
  const parts: { readonly body: Buffer; readonly element: string }[] = [];
  return {
    async addPart(sizeBytes: number): Promise<void> {
      const number = parts.length + 1;
      const body = Buffer.alloc(sizeBytes, `${name} ${number} `);
      // A signed part has the same kind of digest at every level.
      const headers = { "x-amz-content-sha256": "UNSIGNED-PAYLOAD" };
      const put = await side.send({ api: "s3", method: "PUT", path: `${path}&partNumber=${number}`, headers, body });
      assert.equal(put.status, 200, put.text);
      const tag = String(put.headers["etag"]);
      parts.push({ body, element: `<Part><PartNumber>${number}</PartNumber><ETag>${tag}</ETag></Part>` });
    },
    async assertCompletes(): Promise<void> {
      const body = `<CompleteMultipartUpload>${parts.map(({ element }) => element).join("")}</CompleteMultipartUpload>`;
      assert.match((await side.send({ api: "s3", method: "POST", path, body })).text, /<CompleteMultipartUploadResult/);
      const sha256 = sha256Of(Buffer.concat(parts.map((part) => part.body)));
      const { text, headers } = await side.send({ api: "http", method: "GET", path: `/v1/files/${name}` });
      assert.deepEqual([sha256Of(Buffer.from(text)), headers["etag"]], [sha256, `"${sha256}"`]);
    },
  };
}

const skip = skipWithout(lastRelease);

test(`Upgrade: a plain and an encrypted multipart upload that ${lastRelease} began complete`, { skip }, async (t) => {
  const candidate = buildCandidate();
  const side = await Side.start(t, buildRelease(lastRelease));
  await side.send({ api: "s3", method: "PUT", path: "/films" });
  const uploads = [
    await startUpload(side, "films/plain", {}),
    await startUpload(side, "films/encrypted", { "x-amz-server-side-encryption": "AES256" }),
  ];
  for (const upload of uploads) await upload.addPart(partBytes);
  await side.server.upgradeTo(candidate);
  for (const upload of uploads) {
    await upload.addPart(partBytes);
    await upload.addPart(100_000);
    await upload.assertCompletes();
  }
});
