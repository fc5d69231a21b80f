import assert from "node:assert/strict";
import { test } from "node:test";
import { checksumAlgorithms } from "../../../../node/catalog/model/types.ts";
import { createChecksum } from "../../../../node/s3-format/object/checksums.ts";

/** Checksums of "123456789": the check values from the CRC catalogue and the standard hash functions. */
const known = {
  crc32: "cbf43926",
  crc32c: "e3069283",
  crc64nvme: "ae8b14860a799888",
  sha1: "f7c3bc1d808e04732adf679965ccc34ca7ae3441",
  sha256: "15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225",
  sha512:
    "d9e6762dd1c8eaf6d61b3c6192fc408d4d6d5f1176d0c29169bc24e71c3f274ad27fcd5811b313d681f7e55ec02d73d499c95455b6b5bb503acf574fba8ffe85",
  md5: "25f9e794323b453885f5181f1b624d0b",
};

test("S3 checksums: each algorithm yields its check value, wherever the input is split", () => {
  const bytes = Buffer.from("123456789");
  for (const algorithm of checksumAlgorithms)
    for (let cut = 0; cut <= bytes.length; cut += 1) {
      const running = createChecksum(algorithm);
      running.update(bytes.subarray(0, cut));
      running.update(bytes.subarray(cut));
      assert.equal(running.digest().toString("hex"), known[algorithm], `${algorithm}, cut at ${cut}`);
    }
});
