import assert from "node:assert/strict";
import type { BlobId } from "../../../node/base/ids.ts";
import type { Entry, HardState } from "../../../node/raft/types.ts";
import type { BlobStore, OpenedStores } from "../../../node/storage/types.ts";
import { readBack, rejectsWith, type TestBlob } from "../../storage/blobs/builders.ts";
import { base, contentOf, lineOf, vote } from "../../storage/support.ts";
import { rowsAfter, rowsOf } from "../../storage/workload.ts";

/** A change of the log that was asked for and not yet acknowledged. */
export type LogStep =
  | { readonly type: "persist"; readonly hardState: HardState | undefined; readonly append: readonly Entry[] }
  | { readonly type: "replace"; readonly index: number }; // by a snapshot

/** What was asked for a blob and, of what was answered, the last. */
export type BlobState = "storing" | "kept" | "removing" | "removed";

/**
 * What a disk has acknowledged to its user, through all crashes, and what was under way: the only things it may hold
 * when it is opened again. Turn n is entry n + 1 of the log and a write of the catalog (workload.ts).
 */
export class AckHistory {
  hardState: HardState = vote(base.term);
  /** The text of each entry ever acknowledged that was not replaced. */
  readonly entryTexts = new Map<number, string>();
  /** The texts of all others. */
  readonly replacedEntryTexts = new Set<string>();
  lastIndex: number = base.index;
  /** Up to here it may be trimmed. */
  logBase: number = base.index;
  logInFlight: LogStep | undefined;
  /** The catalog stands after one of these turns: the last one synced, and those after it. */
  possibleSequences: number[] = [0];
  /** After these it stood once; only damage can bring one of them back. */
  readonly previousSequences = new Set<number>();
  /** The last of them that was acknowledged: a kill loses only what came after it. */
  ackedSequence = 0;
  /** Since the disk was last compared with this history. */
  hadPowerCut = false;
  readonly blobs = new Map<BlobId, { readonly blob: TestBlob; readonly state: BlobState }>();
  /** Those whose state is `keptBlobs`; what removes one takes it out. */
  keptBlobs: TestBlob[] = [];

  /** The term of an entry that is there, or was before it was trimmed. */
  termOf(index: number): number {
    return Number(/\/(\d+)/.exec(this.entryTexts.get(index) ?? "/1")?.[1]);
  }

  /** The catalog is synced after this turn. */
  recordCatalogSync(sequence: number): void {
    for (const previous of this.possibleSequences) this.previousSequences.add(previous);
    this.possibleSequences = [sequence];
  }

  recordBlob(blob: TestBlob, state: BlobState): void {
    this.blobs.set(blob.info.blobId, { blob, state });
    if (state === "kept") this.keptBlobs.push(blob);
  }

  /** A log step was acknowledged. */
  recordLogAck(step: LogStep): void {
    this.logInFlight = undefined;
    if (step.type === "replace") {
      this.lastIndex = step.index;
      this.logBase = step.index;
    } else {
      this.hardState = step.hardState ?? this.hardState;
      this.lastIndex = step.append.at(-1)?.index ?? this.lastIndex;
      for (const entry of step.append) {
        this.replacedEntryTexts.add(this.entryTexts.get(entry.index) ?? "");
        this.entryTexts.set(entry.index, lineOf(entry));
      }
    }
  }

  /** Compares what was found with what may be there, and goes on from it. */
  async check({ log, catalog }: OpenedStores, blobs: BlobStore): Promise<void> {
    assert.equal(log.recovered.lostAcks, false, "promises are called lost");
    assert.ok(catalog !== undefined, "the catalog is lost");
    const rows = await rowsOf(catalog);
    const applied = rows.get("applied") ?? "";
    const sequence = JSON.parse(applied).index - 1;
    const { possibleSequences, ackedSequence, hadPowerCut } = this;
    assert.ok(
      possibleSequences.includes(sequence),
      `the catalog is after turn ${sequence}, none of ${possibleSequences.join()}`,
    );
    if (!hadPowerCut)
      assert.ok(sequence >= ackedSequence, `a kill took turns behind ${sequence}, ${ackedSequence} was there`);
    assert.deepEqual(rows, rowsAfter(sequence).set("applied", applied));
    this.recordCatalogSync(sequence);
    this.ackedSequence = sequence;
    await this.#checkLog(log);
    await this.#checkBlobs(blobs);
    this.hadPowerCut = false;
  }

  async #checkLog(log: OpenedStores["log"]): Promise<void> {
    const { hardState, lastIndex } = log.recovered;
    const step = this.logInFlight;
    if (step !== undefined && (await this.#isPersisted(step, log))) this.recordLogAck(step);
    assert.equal(lastIndex, this.lastIndex, "where the log ends");
    if (step?.type === "persist" && step.hardState?.term === hardState.term) this.hardState = step.hardState;
    this.logInFlight = undefined;
    assert.deepEqual(hardState, this.hardState);
    const found = log.recovered.base.index;
    assert.ok(found <= this.logBase, `trimmed to ${found}, not ${this.logBase}`);
    const expected = Array.from({ length: lastIndex - found }, (_, offset) => this.entryTexts.get(found + 1 + offset));
    assert.deepEqual(await contentOf(log, found + 1, lastIndex), expected);
    this.logBase = found;
  }

  async #isPersisted(step: LogStep, log: OpenedStores["log"]): Promise<boolean> {
    if (step.type === "replace") return log.recovered.base.index === step.index;
    const last = step.append.at(-1);
    if (last === undefined || log.recovered.lastIndex !== last.index) return false;
    const [found] = await log.read(last.index, 1);
    return found !== undefined && lineOf(found) === lineOf(last);
  }

  async #checkBlobs(blobs: BlobStore): Promise<void> {
    const listed = new Set((await blobs.list(undefined, 1_000_000)).map(({ blobId }) => blobId));
    for (const blobId of listed)
      assert.ok(this.blobs.has(blobId), `blob ${blobId} is there, and was never stored or is removed`);
    this.keptBlobs = [];
    for (const [blobId, { blob, state }] of this.blobs) {
      const exists = listed.has(blobId);
      if (state === "kept") assert.ok(exists, `blob ${blobId} was acknowledged and is gone`);
      if (state === "removed") assert.ok(!exists, `blob ${blobId} was removed and is there`);
      if (exists) assert.ok((await readBack(blobs, blobId)).equals(blob.bytes), `blob ${blobId} has other bytes`);
      else await rejectsWith("blob-not-found", blobs.open(blobId));
      // What was found is synced by now, and what was not cannot come back.
      if (exists) this.recordBlob(blob, "kept");
      else this.blobs.delete(blobId);
    }
  }
}
