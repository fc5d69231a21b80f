/**
 * Every combination of log, spare, hard state and catalog that a start can find, on one history:
 *
 *   index   1  2  3  4  5  6  7  8  9        the log and the spare begin after 2
 *   term    1  1  1  1  2  2  2  2  3        the hard state has acknowledged 6, and committed 5
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, parseNodeId, term } from "../../../node/base/ids.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import type { ChainedPosition } from "../../../node/storage/log/entry-codec.ts";
import { planRecovery, type RecoveryFacts, type RecoveryPlan } from "../../../node/storage/log/recovery-plan.ts";

function at(index: number, inTerm = index <= 4 ? 1 : index <= 8 ? 2 : 3): ChainedPosition {
  return { index: logIndex(index), term: term(inTerm), chain: `${index} of ${inTerm}` };
}

function logTo(last: number, damage?: string): RecoveryFacts["log"] {
  return { base: at(2), last: at(last), termRuns: [at(3), at(5)].filter(({ index }) => index <= last), damage };
}

function spareOf(...positions: readonly ChainedPosition[]): RecoveryFacts["spare"] {
  return { base: at(2), entries: positions.map((position) => ({ at: position, value: new Uint8Array() })) };
}

const upTo5 = [at(3), at(4), at(5)];
const logs = { intact: logTo(6), longer: logTo(8), torn: logTo(4, "entry 5 is missing"), closed: "cannot be opened" };
const spares = {
  none: { spare: undefined, ackedInSpare: undefined },
  short: { spare: spareOf(...upTo5), ackedInSpare: undefined },
  forked: { spare: spareOf(...upTo5, at(6, 3)), ackedInSpare: undefined },
  tail: { spare: undefined, ackedInSpare: at(9) },
  whole: { spare: spareOf(...upTo5, at(6)), ackedInSpare: undefined },
  longer: { spare: spareOf(...upTo5, at(6), at(7), at(8), at(9)), ackedInSpare: at(9) },
};
const stored = { term: term(2), votedFor: parseNodeId("n1"), commitIndex: logIndex(5), logGeneration: 7 };
const hardStates = {
  sound: { ...stored, lost: "nothing", promised: at(6) },
  termless: { ...stored, lost: "nothing", promised: { index: at(6).index, chain: at(6).chain } },
  damaged: { ...stored, lost: "claim", promised: at(6) },
} as const;
const catalogs = { none: undefined, at1: at(1), at2: at(2), at3: at(3), at5: at(5), at12: at(12), forked: at(3, 2) };

/** Each combination is in exactly one row. The last column lists the generations that are written. */
const table = `
  log           | spare                        | hard state     | catalog                   | writes
  intact longer | none short forked tail whole | *              | none at1 at2 at3 at5      |
  intact longer | none short forked tail whole | *              | at12 forked               | empty
  intact longer | longer                       | sound termless | none at1 at2 at3 at5      |
  intact longer | longer                       | sound termless | at12 forked               | empty
  intact longer | longer                       | damaged        | none at1                  |
  intact longer | longer                       | damaged        | at2 at3 at5               | spare
  intact longer | longer                       | damaged        | at12 forked               | spare empty
  torn closed   | whole longer                 | *              | at2 at3 at5               | spare
  torn closed   | whole longer                 | *              | at12 forked               | spare empty
  torn          | *                            | *              | none at1                  | valid-prefix
  torn          | none short forked tail       | *              | at2 at3                   | valid-prefix
  torn          | none short forked tail       | *              | at5 at12 forked           | empty
  closed        | *                            | *              | none at1                  | empty
  closed        | none short forked tail       | *              | at2 at3 at5 at12 forked   | empty`;
const rows = table
  .split("\n")
  .slice(2)
  .map((line) => line.split("|").map((cell): readonly string[] => cell.match(/\S+/g) ?? []));

interface Case {
  readonly names: readonly string[];
  readonly facts: RecoveryFacts;
  readonly plan: RecoveryPlan;
  /** Where the log ends once the plan is carried out. */
  readonly last: ChainedPosition;
  /** Whether the log or the spare's copy was verified up to the acknowledged entry. */
  readonly isVerified: boolean;
}

function* allCases(): Generator<Case> {
  for (const [logName, log] of Object.entries(logs))
    for (const [spareName, spare] of Object.entries(spares))
      for (const [stateName, hardState] of Object.entries(hardStates))
        for (const [catalogName, applied] of Object.entries(catalogs)) {
          const facts = { log, ...spare, hardState, applied };
          const plan = planRecovery(facts);
          const kept = plan.spareCopy?.content.entries.at(-1)?.at ?? (typeof log === "string" ? undefined : log.last);
          const last = plan.replacement?.type === "empty" ? plan.replacement.base : kept;
          assert.ok(last);
          const isVerified = plan.spareCopy !== undefined || logName === "intact" || logName === "longer";
          yield { names: [logName, spareName, stateName, catalogName], facts, plan, last, isVerified };
        }
}

function always(claim: string, check: (found: Case) => void): void {
  test(`log recovery: ${claim}`, () => {
    for (const found of allCases()) assert.doesNotThrow(() => check(found), found.names.join(" | "));
  });
}

always("writes what the table says", ({ names, plan }) => {
  const matching = rows.filter((row) => names.every((name, nth) => row[nth]?.some((is) => is === name || is === "*")));
  const writes = [plan.spareCopy && "spare", plan.replacement?.type].filter((step) => step !== undefined);
  assert.deepEqual(
    [writes],
    matching.map((row) => row.at(-1)),
  );
});

always("each write takes a new generation, and the hard state names the last one", ({ plan }) => {
  const written = [plan.spareCopy, plan.replacement].flatMap((step) => step?.generation ?? []);
  assert.deepEqual(written, [8, 9].slice(0, written.length));
  assert.equal(plan.hardState.logGeneration, written.at(-1) ?? 7);
});

always("the log reaches the catalog, and an empty log starts exactly there", ({ facts: { applied }, plan, last }) => {
  assert.ok(last.index >= (applied?.index ?? 0));
  if (plan.replacement?.type === "empty")
    assert.deepEqual([last.index, last.term], [applied?.index ?? 0, applied?.term ?? 0]);
});

always("an acknowledgement that the log has lost still binds the node", ({ facts, plan, last, isVerified }) => {
  const acked = facts.ackedInSpare ?? at(6);
  const isLost = !isVerified && !isUpToDateWith(last, acked);
  assert.deepEqual(plan.hardState.promised, isLost ? acked : last);
  assert.ok(isUpToDateWith(plan.promised, isLost ? acked : last));
  assert.equal(plan.isRepair, plan.finding !== undefined && !isLost);
});

always("after damage to the hard state, no index counts as far enough", ({ facts, plan }) => {
  assert.equal(plan.hardState.lost, facts.hardState.lost);
  const unknown = { index: Number.MAX_SAFE_INTEGER, term: plan.hardState.term };
  const expected = facts.hardState.lost === "claim" ? unknown : plan.hardState.promised;
  assert.deepEqual([plan.promised.index, plan.promised.term], [expected.index, expected.term]);
});

always("the term covers every entry, and the vote stays unless the term rises", ({ plan: { hardState }, last }) => {
  assert.equal(hardState.term, Math.max(stored.term, last.term, hardState.promised.term ?? 0));
  assert.equal(hardState.votedFor, hardState.term === stored.term ? stored.votedFor : undefined);
});

always("only verified entries stay committed", ({ plan, last, isVerified }) => {
  assert.equal(plan.hardState.commitIndex, isVerified ? Math.min(stored.commitIndex, last.index) : 0);
});

always("damage is reported, and a sound log is not", ({ names: [log], plan }) => {
  assert.equal(plan.finding !== undefined, log === "torn" || log === "closed" || plan.spareCopy !== undefined);
});

test("log recovery: a spare that begins after the acknowledged entry replaces the log only if its term is no older", () => {
  const facts = { log: logs.closed, spare: { base: at(8), entries: [] }, ackedInSpare: undefined, applied: at(8) };
  const copiesSpare = (promised: RecoveryFacts["hardState"]["promised"]) =>
    planRecovery({ ...facts, hardState: { ...hardStates.sound, promised } }).spareCopy !== undefined;
  assert.deepEqual([at(6), at(6, 3), hardStates.termless.promised].map(copiesSpare), [true, false, false]);
});
