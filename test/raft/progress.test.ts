import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { logIndex } from "../../node/base/ids.ts";
import { Progress } from "../../node/raft/progress.ts";

// A leader's view of one follower, over a network that loses, duplicates and reorders messages. The two logs match up
// to `agreed`.

interface Append {
  readonly previous: number;
  readonly count: number;
}
type AppendResult = { readonly matched: number } | { readonly rejected: number; readonly end: number };

const lastIndex = 30;
const maxInflight = 3;

class Pair {
  readonly progress = new Progress({ nextIndex: lastIndex + 1, maxInflight });
  readonly appends: Append[] = [];
  readonly results: AppendResult[] = [];
  agreed: number;
  end: number;
  nowMs = 0;

  constructor(agreed: number, surplus: number) {
    this.agreed = agreed;
    this.end = agreed + surplus;
  }

  /** Sends as many appends as the window allows, with at most three entries each. */
  send(): void {
    const { progress } = this;
    for (let sent = 0; progress.canSend(logIndex(lastIndex)); sent += 1) {
      assert.ok(sent <= maxInflight + 1, "the window is unbounded");
      const previous = progress.nextIndex - 1;
      const count = progress.isWindowFull ? 0 : Math.min(3, lastIndex - previous);
      this.appends.push({ previous, count });
      progress.onAppendSent(count, this.nowMs, 0);
    }
  }

  receive({ previous, count }: Append): void {
    if (previous > this.agreed) this.results.push({ rejected: previous, end: Math.min(this.end, previous) });
    else {
      if (previous + count > this.agreed) this.agreed = previous + count;
      this.end = Math.max(this.end, this.agreed);
      this.results.push({ matched: previous + count });
    }
  }

  onResult(result: AppendResult): void {
    const { progress } = this;
    const before = progress.matchIndex;
    if ("matched" in result) progress.onMatched(logIndex(result.matched), logIndex(0));
    // The follower's extra entries are from older terms, so its hint is at or above the last matching index.
    else progress.onRejected(logIndex(result.rejected), logIndex(Math.max(this.agreed, 0)), logIndex(result.end));
    assert.ok(progress.matchIndex >= before || "rejected" in result, "a match never lowers matchIndex");
  }

  check(): void {
    const { progress } = this;
    assert.ok(
      progress.matchIndex <= this.agreed,
      `matchIndex is ${progress.matchIndex}, but the logs match up to ${this.agreed}`,
    );
    assert.ok(progress.nextIndex > progress.matchIndex && progress.nextIndex <= lastIndex + 1);
  }
}

const event = fc.record({
  kind: fc.constantFrom("send", "receive", "receive", "hear", "hear", "beat", "break"),
  place: fc.nat(5),
  fate: fc.constantFrom("arrives", "arrives", "arrives", "doubled", "lost"),
});

test("Progress: with lost, duplicate or late messages, matchIndex is never too high and eventually catches up", async () => {
  await fc.assert(
    fc.property(fc.nat(lastIndex), fc.nat(5), fc.array(event, { maxLength: 120 }), (agreed, surplus, events) => {
      const pair = new Pair(agreed, surplus);
      for (const { kind, place, fate } of events) {
        pair.nowMs += 10;
        if (kind === "send") pair.send();
        if (kind === "beat") pair.progress.onHeartbeatResponse(1, pair.nowMs, 50, logIndex(lastIndex));
        if (kind === "break") pair.progress.onUnreachable();
        if (kind === "receive") for (const each of take(pair.appends, place, fate)) pair.receive(each);
        if (kind === "hear") for (const each of take(pair.results, place, fate)) pair.onResult(each);
        pair.check();
      }
      for (let round = 0; round < 100; round += 1) {
        pair.nowMs += 100;
        pair.progress.onHeartbeatResponse(1, pair.nowMs, 50, logIndex(lastIndex));
        pair.send();
        for (const each of pair.appends.splice(0)) pair.receive(each);
        for (const each of pair.results.splice(0)) pair.onResult(each);
        pair.check();
      }
      assert.deepEqual([pair.progress.state, pair.progress.matchIndex], ["replicate", lastIndex]);
    }),
    { numRuns: 500 },
  );
});

function take<T>(from: T[], place: number, fate: string): T[] {
  const at = Math.min(place, from.length - 1);
  const taken = fate === "doubled" ? from.slice(at, at + 1) : from.splice(Math.max(at, 0), 1);
  return fate === "lost" ? [] : taken;
}

test("Progress: after a loss the window grows by one per response, so late responses do not cause repeated resends", () => {
  const pair = new Pair(0, 0);
  pair.onResult({ rejected: lastIndex, end: 0 });
  const sentAfter = (result: AppendResult) => {
    pair.onResult(result);
    pair.send();
    return pair.appends.splice(0).length;
  };
  assert.equal(sentAfter({ matched: 0 }), maxInflight);
  assert.equal(sentAfter({ rejected: 3, end: 0 }), 1);
  assert.equal(sentAfter({ matched: 0 }), 1);
  assert.deepEqual(
    [3, 6, 9].map((matched) => sentAfter({ matched })),
    [2, 2, 1],
  );
});
