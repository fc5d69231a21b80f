import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { test } from "node:test";
import * as fc from "fast-check";
import { maxLanes, maxSliceBytes } from "../../../node/base/hash/md5-blocks.ts";
import { type Md5Job, Md5Scheduler } from "../../../node/base/hash/md5-scheduler.ts";
import { hasVectors } from "../../../node/base/hash/wasm.ts";
import { seededBytes } from "./seeded-bytes.ts";

/** Runs deferred tasks only when the test says so. */
class SteppedClock {
  readonly #deferred: (() => void)[] = [];

  defer(task: () => void): void {
    this.#deferred.push(task);
  }

  step(): void {
    this.#deferred.shift()?.();
  }

  settle(): void {
    while (this.#deferred.length > 0) this.step();
  }
}

/** Checks the order of callbacks, and overwrites each chunk that comes back, as its next user would. */
class Upload {
  readonly #job: Md5Job;
  readonly #sent: Buffer[] = [];
  #returnedCount = 0;
  isEnded = false;
  md5: string | undefined;

  constructor(scheduler: Md5Scheduler) {
    this.#job = scheduler.open();
  }

  get heldCount(): number {
    return this.#sent.length - this.#returnedCount;
  }

  get expectedMd5(): string {
    return hash("md5", Buffer.concat(this.#sent));
  }

  add(chunk: Buffer): void {
    const index = this.#sent.push(Buffer.from(chunk)) - 1;
    this.#job.add(chunk, () => {
      assert.equal(index, this.#returnedCount++);
      chunk.fill(0xee);
    });
  }

  end(): void {
    this.isEnded = true;
    this.#job.digest((md5) => {
      assert.deepEqual([this.heldCount, this.md5], [0, undefined]);
      this.md5 = md5;
    });
  }

  drop(): void {
    this.#job.drop();
  }
}

function setUp(count: number, options = { hasVectors: hasVectors() }) {
  const clock = new SteppedClock();
  const scheduler = new Md5Scheduler({ clock, ...options });
  return { clock, scheduler, uploads: Array.from({ length: count }, () => new Upload(scheduler)) };
}

test("MD5: matches OpenSSL for every length around the padding, in any number of lanes", () => {
  const { clock, scheduler } = setUp(1);
  const bytes = seededBytes(1, 200);
  for (let count = 1; count <= maxLanes + 1; count += 1)
    for (let size = 0; size <= 130; size += 1) {
      const uploads = Array.from({ length: count }, () => new Upload(scheduler));
      for (const [at, upload] of uploads.entries()) {
        upload.add(Buffer.from(bytes.subarray(at, at + size)));
        upload.end();
        assert.equal(upload.md5, undefined, "it waits in a lane");
      }
      clock.settle();
      for (const upload of uploads) {
        assert.equal(upload.md5, upload.expectedMd5, `${count} bodies of ${size} bytes`);
        upload.drop();
      }
    }
});

test("MD5: matches OpenSSL however bodies are split and aligned, and join, end or are abandoned", async () => {
  const place = fc.nat(maxLanes + 3);
  const size = fc.oneof(fc.nat(130), fc.nat(3 * maxSliceBytes), fc.nat(20 * maxSliceBytes));
  const action = fc.oneof(
    { weight: 8, arbitrary: fc.record({ type: fc.constant("add"), place, size, offset: fc.nat(63) }) },
    { weight: 2, arbitrary: fc.record({ type: fc.constantFrom("end", "drop"), place }) },
    { weight: 2, arbitrary: fc.record({ type: fc.constant("step") }) },
  );
  const bytes = seededBytes(2, 21 * maxSliceBytes);
  for (const options of [{ hasVectors: true }, { hasVectors: false }]) {
    const { clock, scheduler } = setUp(0, options);
    const property = fc.property(fc.array(action, { maxLength: 80, size: "max" }), (actions) => {
      const open = new Map<number, Upload>();
      const dropped = new Map<Upload, string | undefined>();
      for (const [index, next] of actions.entries()) {
        if (next.type === "step") {
          clock.step();
          continue;
        }
        const upload = open.get(next.place) ?? new Upload(scheduler);
        open.set(next.place, upload);
        if (next.type === "drop") {
          dropped.set(upload, upload.md5);
          upload.drop();
          open.delete(next.place);
        } else if (upload.isEnded) continue;
        else if (next.type === "add")
          upload.add(Buffer.from(bytes.subarray(index, index + next.offset + next.size)).subarray(next.offset));
        else upload.end();
      }
      for (const upload of open.values()) if (!upload.isEnded) upload.end();
      clock.settle();
      for (const upload of open.values()) upload.drop();
      for (const upload of open.values()) assert.equal(upload.md5, upload.expectedMd5);
      for (const [upload, md5] of dropped) assert.deepEqual([upload.heldCount, upload.md5], [0, md5]);
    });
    await fc.assert(property, { numRuns: options.hasVectors ? 150 : 10 });
  }
});

test("MD5: a length of more than 32 bits is padded correctly", () => {
  const { clock, scheduler } = setUp(1);
  const job = scheduler.open();
  const zeros = Buffer.alloc(2 ** 20);
  let md5: string | undefined;
  for (let count = 0; count < 512; count += 1) job.add(zeros, () => undefined);
  job.digest((digest) => (md5 = digest));
  clock.settle();
  assert.equal(md5, "aa559b4e3523a6c931f08f4df52d58f2"); // head -c 512M /dev/zero | openssl md5
});

test("MD5: a lone body, and any body on a processor without vectors, is hashed at once", () => {
  for (const { uploads } of [setUp(1), setUp(3, { hasVectors: false })])
    for (const upload of uploads) {
      upload.add(seededBytes(3, maxSliceBytes));
      upload.end();
      assert.equal(upload.md5, upload.expectedMd5);
    }
});

test("MD5: a body waits neither for one that stalls nor for the end of long ones", () => {
  const { clock, scheduler, uploads } = setUp(1 + maxLanes);
  for (const long of uploads.slice(1)) long.add(Buffer.alloc(64 * maxSliceBytes));
  const short = new Upload(scheduler);
  short.add(seededBytes(4, maxSliceBytes));
  short.end();
  clock.step();
  assert.equal(short.md5, short.expectedMd5);
  assert.ok(uploads.slice(1).every(({ heldCount }) => heldCount === 1));
});
