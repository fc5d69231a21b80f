import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import * as fc from "fast-check";
import { hasCode } from "../../../node/base/errors.ts";
import { type ClientId, type CommandId, logIndex, type Sha256, writeSequence } from "../../../node/base/ids.ts";
import { encodeFields } from "../../../node/catalog/codec/fields.ts";
import { uuidToBytes } from "../../../node/catalog/codec/uuid-bytes.ts";
import { commandTypes } from "../../../node/catalog/commands/command-layouts.ts";
import type { Proposal } from "../../../node/catalog/commands/command-types.ts";
import { decodeProposal, encodeProposal, mayChangeMembers } from "../../../node/catalog/commands/proposal-codec.ts";
import { maxContentTypeLength } from "../../../node/catalog/model/limits.ts";
import { decodeMembers, encodeMembers } from "../../../node/catalog/tables/member-codec.ts";
import {
  decodeBlob,
  decodeClient,
  decodeFile,
  decodeTask,
  encodeBlob,
  encodeClient,
  encodeFile,
  encodeTask,
} from "../../../node/catalog/tables/row-codec.ts";
import { examples } from "../../support/long-form.ts";
import { anyClient, anyFile, anyMembers, anyProposal, anyTask } from "../support/arbitraries.ts";

test("Codec: every proposal round-trips, and a retry has the same bytes", async () => {
  await fc.assert(
    fc.property(anyProposal, (proposal) => {
      const bytes = encodeProposal(proposal);
      assert.deepEqual(decodeProposal(bytes), proposal);
      assert.equal(hex(encodeProposal(decodeProposal(new Uint8Array(bytes)))), hex(bytes));
    }),
    { numRuns: examples(150, 500) },
  );
});

test("Codec: the random proposals of these tests cover every command type", async () => {
  const types = new Set((await fc.sample(anyProposal, { numRuns: 1000, seed: 1 })).map(({ command }) => command.type));
  assert.deepEqual(types, new Set(commandTypes));
});

const changing = ["add-member", "remove-member", "forget-member", "drain-member", "set-member", "raise-level"];

test("Codec: membership changes are recognized from a proposal's first bytes, exactly if this codec encoded it", async () => {
  const seen = new Set<boolean>();
  await fc.assert(
    fc.property(anyProposal, (proposal) => {
      const changes = changing.includes(proposal.command.type);
      assert.equal(mayChangeMembers(encodeProposal(proposal)), changes);
      seen.add(changes);
    }),
    { numRuns: examples(150, 500) },
  );
  assert.equal(seen.size, 2);
  for (const bytes of [[], [0x93], [0x93, 0xd8, 16], [0xdc, 0, 3, 0xc4, 16]])
    assert.equal(mayChangeMembers(new Uint8Array(bytes)), true, "an unfamiliar encoding is assumed to change members");
});

test("Codec: every record round-trips", async () => {
  await fc.assert(
    fc.property(anyClient, anyFile, anyTask, anyMembers, (client, file, task, members) => {
      assert.deepEqual(decodeClient(client.clientId, encodeClient(client)), client);
      assert.deepEqual(decodeFile(file.clientId, file.name, encodeFile(file)), file);
      assert.deepEqual(decodeTask(task.node, task.blob.blobId, encodeTask(task)), task);
      const { clientId, name, holders } = file;
      const { seal: _, plainId: __, ...blob } = file.blob;
      const present = holders.flatMap(({ node, state }) => (state === "present" ? node : []));
      assert.deepEqual(decodeBlob(blob.blobId, encodeBlob(file)), { blob, clientId, name, present });
      assert.deepEqual(decodeMembers(encodeMembers(members)), members);
    }),
  );
});

/** Truncates the bytes, appends one, or changes one. */
const anyMutation = fc.oneof(
  fc.record({ type: fc.constant("cut" as const), share: fc.double({ min: 0, max: 0.999, noNaN: true }) }),
  fc.record({ type: fc.constant("append" as const), byte: fc.integer({ min: 0, max: 255 }) }),
  fc.record({
    type: fc.constant("flip" as const),
    share: fc.double({ min: 0, max: 0.999, noNaN: true }),
    mask: fc.integer({ min: 1, max: 255 }),
  }),
);
function mutate(bytes: Uint8Array, mutation: typeof anyMutation extends fc.Arbitrary<infer M> ? M : never): Uint8Array {
  if (mutation.type === "append") return Buffer.concat([bytes, Buffer.of(mutation.byte)]);
  const at = Math.floor(bytes.length * mutation.share);
  if (mutation.type === "cut") return bytes.slice(0, at);
  const flipped = Uint8Array.from(bytes);
  flipped[at] = (flipped[at] ?? 0) ^ mutation.mask;
  return flipped;
}

test("Codec: truncated or extended bytes are refused, and a changed byte is refused or decodes to a valid value", async () => {
  await fc.assert(
    fc.property(anyProposal, anyFile, anyMutation, (proposal, file, mutation) => {
      const readings = [
        { bytes: encodeProposal(proposal), code: "invalid-request" as const, read: decodeProposal },
        {
          bytes: encodeFile(file),
          code: "catalog-damaged" as const,
          read: (bytes: Uint8Array) => decodeFile(file.clientId, file.name, bytes),
        },
      ];
      for (const { bytes, code, read } of readings) {
        try {
          read(mutate(bytes, mutation));
        } catch (error) {
          assert.ok(hasCode(error, code), String(error));
          continue;
        }
        assert.equal(mutation.type, "flip");
      }
    }),
    { numRuns: examples(300, 1500) },
  );
});

test("Codec: random bytes are refused with an error code", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
      assert.throws(
        () => decodeProposal(bytes),
        (error: unknown) => hasCode(error, "invalid-request"),
      );
      assert.throws(
        () => decodeTask("n1" as never, id as never, bytes),
        (error: unknown) => hasCode(error, "catalog-damaged"),
      );
    }),
    { numRuns: examples(300, 1000) },
  );
});

const id = "11111111-1111-4111-8111-111111111111";
const digest = Buffer.alloc(32, 1);
const uuidBytes = uuidToBytes(id);

/** The fields of a deposit with a copy on each of these nodes. */
function depositOn(...nodes: readonly string[]): readonly unknown[] {
  const copies = nodes.map((node, at) => [node, 1, at + 1]);
  return [uuidBytes, 1, 2, uuidBytes, "a", uuidBytes, 1, digest, null, 1, 1, copies, [], null, 1];
}

const refused: readonly (readonly [what: string, fields: readonly unknown[]])[] = [
  ["no fields", []],
  ["an unknown command", [uuidBytes, 1, 99]],
  ["a command id that is not a UUID", [Buffer.alloc(16), 1, 6, "n1", 1, 1]],
  ["a command id of 15 bytes", [uuidBytes.subarray(1), 1, 6, "n1", 1, 1]],
  ["a negative basis", [uuidBytes, -1, 6, "n1", 1, 1]],
  ["a basis beyond 2^53", [uuidBytes, 2 ** 53, 6, "n1", 1, 1]],
  ["a fractional number", [uuidBytes, 1, 6, "n1", 1, 1.5]],
  ["a node id with a capital", [uuidBytes, 1, 6, "N1", 1, 1]],
  ["one field too many", [uuidBytes, 1, 6, "n1", 1, 1, 1]],
  ["one field too few", [uuidBytes, 1, 6, "n1", 1]],
  ["a number instead of a boolean", [uuidBytes, 1, 8, "n1", 1]],
  ["a file name with ..", [uuidBytes, 1, 4, uuidBytes, "../x", null, 1]],
  ["a digest of 31 bytes", [uuidBytes, 1, 1, uuidBytes, digest.subarray(1), 1]],
  ["a replica count of 0", [uuidBytes, 1, 3, uuidBytes, "a", 0, null, [], null, 1]],
  ["a duplicate node in the ranking", [uuidBytes, 1, 3, uuidBytes, "a", 1, null, ["n1", "n1"], null, 1]],
  ["a report of an unknown kind", [uuidBytes, 1, 5, "n1", 1, 4, [[3, uuidBytes, null]]]],
  ["a lost report with a staged number", [uuidBytes, 1, 5, "n1", 1, 4, [[1, uuidBytes, 7]]]],
  ["a made report without a staged number", [uuidBytes, 1, 5, "n1", 1, 4, [[0, uuidBytes, null]]]],
  ["a map instead of a list", [uuidBytes, 1, 5, "n1", 1, { length: 0 }]],
  ["two copies on one node", depositOn("n1", "n1")],
];
for (const [what, fields] of refused) {
  test(`Codec: a proposal with ${what} is refused`, () => {
    assert.throws(
      () => decodeProposal(encodeFields(fields)),
      (error: unknown) => hasCode(error, "invalid-request"),
    );
  });
}

const attributesRefused: readonly (readonly [what: string, list: unknown])[] = [
  ["an unknown field number", [99, "x"]],
  ["a duplicate field number", [4, "x", 4, "x"]],
  ["field numbers out of order", [5, "x", 4, "x"]],
  ["a field number without a value", [4]],
  ["a map key without a value", [9, ["name"]]],
  ["a duplicate map key", [9, ["name", "x", "name", "y"]]],
  ["too many parts", [3, [1, 10_001]]],
  ["a file mode that is out of range", [12, 0o10000]],
];
for (const [what, list] of attributesRefused) {
  test(`Codec: an edit whose attributes have ${what} is refused`, () => {
    const edit = (attributes: unknown) => [uuidBytes, 1, 3, uuidBytes, "a", 1, null, [], null, 1, [1, attributes]];
    assert.ok(decodeProposal(encodeFields(edit([4, "x"]))));
    assert.throws(
      () => decodeProposal(encodeFields(edit(list))),
      (error: unknown) => hasCode(error, "invalid-request"),
    );
  });
}

test("Codec: the refused proposals above are accepted once their single defect is corrected", () => {
  const reports = [
    [0, uuidBytes, 7],
    [1, uuidBytes, null],
  ];
  const good = [
    [uuidBytes, 1, 6, "n1", 1, 1],
    [uuidBytes, 1, 8, "n1", true],
    [uuidBytes, 1, 4, uuidBytes, "x", null, 1],
    [uuidBytes, 1, 1, uuidBytes, digest, 1],
    [uuidBytes, 1, 3, uuidBytes, "a", 1, null, ["n1", "n2"], null, 1],
    [uuidBytes, 1, 5, "n1", 1, 4, reports],
    depositOn("n1", "n2"),
  ];
  for (const fields of good) assert.equal(decodeProposal(encodeFields(fields)).id, id);
});

test("Codec: a coordinator cannot encode a proposal that its peers would refuse", () => {
  const edit = (contentType: string, at: number): Proposal => ({
    id: id as CommandId,
    basis: logIndex(1),
    command: {
      type: "edit",
      clientId: id as ClientId,
      name: "a" as never,
      replicas: undefined,
      contentType,
      ranking: [],
      preconditions: { ifMatch: undefined, ifNoneMatch: undefined },
      at,
    },
  });
  assert.ok(encodeProposal(edit("x".repeat(maxContentTypeLength), 1)));
  for (const text of ["x".repeat(maxContentTypeLength + 1), "a\ud800"]) {
    assert.throws(
      () => encodeProposal(edit(text, 1)),
      (error: unknown) => hasCode(error, "invalid-request"),
    );
  }
  assert.throws(() => encodeProposal(edit("x", 1.5)), { name: "InvariantError" });
});

test("Codec: any string in any field of a command is either refused or round-trips", async () => {
  const anyText = fc.constantFrom("", "a\ud800", "\udc00".repeat(100), "x".repeat(20_000), "x".repeat(1 << 20));
  const verdicts = new Set<string>();
  await fc.assert(
    fc.property(anyProposal, fc.nat(), anyText, (valid, pick, text) => {
      const proposal = structuredClone(valid);
      const textFields = textFieldsOf(proposal.command);
      const [holder, key] = textFields[pick % textFields.length] ?? [];
      if (holder === undefined || key === undefined) return;
      holder[key] = text;
      let bytes: Uint8Array;
      try {
        bytes = encodeProposal(proposal);
      } catch (error) {
        assert.ok(hasCode(error, "invalid-request"), `${key}: ${String(error).slice(0, 200)}`);
        verdicts.add("refused");
        return;
      }
      assert.equal(JSON.stringify(textsOf(decodeProposal(bytes))), JSON.stringify(textsOf(proposal)), key);
      verdicts.add("accepted");
    }),
    { numRuns: examples(300, 1000) },
  );
  assert.equal(verdicts.size, 2);
});

/** The fields whose text comes from a request, which excludes ids, digests and the tags of unions. */
function textFieldsOf(value: unknown): readonly (readonly [Record<string, unknown>, string])[] {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return [];
  return Object.entries(value).flatMap(([key, field]) => {
    if (typeof field !== "string") return textFieldsOf(field);
    const isInternal = key === "type" || /^[0-9a-f-]{16,64}$/.test(field);
    return isInternal ? [] : [[value as Record<string, unknown>, key] as const];
  });
}

function textsOf({ command }: Proposal): readonly string[] {
  return textFieldsOf(command)
    .map(([holder, key]) => String(holder[key]))
    .toSorted();
}

test("Codec: a fence command encodes to less than 32 bytes", () => {
  const fence: Proposal = {
    id: id as CommandId,
    basis: logIndex(100),
    command: { type: "collection-fence", node: "n1" as never, membershipEpoch: logIndex(1), upTo: writeSequence(5) },
  };
  assert.ok(encodeProposal(fence).length < 32);
});

test("Codec: a string keeps a leading byte order mark, with and without msgpackr's native acceleration", () => {
  const fields = new URL("../../../node/catalog/codec/fields.ts", import.meta.url).href;
  const program = `
    import { isDeepStrictEqual } from "node:util";
    import { decodeFields, encodeFields } from "${fields}";
    const numbers = [0, 127, 128, 256, 65536, 2 ** 32, 2 ** 50, -1, -32, -33, -129, -32769, -(2 ** 40)];
    const bytes = [Buffer.alloc(16, 0xef), Buffer.alloc(256, 0xbb)];
    const texts = [1, 20, 70, 300, 3000].map((length) => "\\ufeff" + "n".repeat(length));
    const all = [texts, null, true, false, numbers, bytes, Array(20).fill("\\ufeff"), []];
    const read = decodeFields(encodeFields(all), "invalid-request", "it", (list) => list);
    process.stdout.write(String(isDeepStrictEqual(read, all)));`;
  for (const disabled of ["false", "true"]) {
    const env = { ...process.env, MSGPACKR_NATIVE_ACCELERATION_DISABLED: disabled };
    const output = execFileSync(process.execPath, ["--input-type=module", "--eval", program], { env });
    assert.equal(output.toString(), "true", `disabled: ${disabled}`);
  }
});

test("Codec: a file with two replicas on one node cannot be encoded", async () => {
  await fc.assert(
    fc.property(anyFile, (file) => {
      const [holder] = file.holders;
      if (holder === undefined) return;
      assert.throws(() => encodeFile({ ...file, holders: [...file.holders, holder] }), { name: "InvariantError" });
    }),
    { numRuns: 20 },
  );
});

test("Codec: a digest is 32 bytes on disk", () => {
  assert.throws(
    () => decodeTask("n1" as never, id as never, encodeFields([1, "ab".repeat(32) as Sha256, uuidBytes, "a", 1])),
    (error: unknown) => hasCode(error, "catalog-damaged"),
  );
});

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("hex");
}
