import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { hasCode } from "../../../node/base/errors.ts";
import { logIndex, newClientId, newCommandId, type Sha256 } from "../../../node/base/ids.ts";
import { systemRandom } from "../../../node/base/random-source.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import { decodeProposal } from "../../../node/catalog/commands/proposal-codec.ts";
import type { Outcome } from "../../../node/catalog/model/types.ts";
import { Proposer } from "../../../node/consensus/requests/proposer.ts";
import type { ProposalRequest } from "../../../node/consensus/types.ts";
import { ManualClock } from "../../support/manual-clock.ts";

const done: Outcome = { type: "done" };

function command(label = "a client"): Command {
  return { type: "register-client", clientId: newClientId(), secretHash: "0".repeat(64) as Sha256, label, at: 1 };
}

function propose(proposer: Proposer, request: ProposalRequest): Promise<Outcome> {
  return new Promise((resolve, reject) =>
    proposer.propose(request, (result) => (result instanceof Error ? reject(result) : resolve(result))),
  );
}

function build(options: { readonly maxPendingBytes?: number } = {}) {
  const clock = new ManualClock();
  const submitted: (readonly Uint8Array[])[] = [];
  const state = { applied: logIndex(5), queuedBytes: 0 };
  const proposer = new Proposer({
    clock,
    random: systemRandom,
    timeoutMs: 5000,
    extraWaitMs: () => 0,
    stallCause: () => "the disk is busy",
    maxPendingBytes: options.maxPendingBytes ?? 1 << 20,
    applied: () => state.applied,
    submit: (proposals) => submitted.push(proposals),
    queuedBytes: () => state.queuedBytes,
  });
  const ids = () => submitted.map((proposals) => proposals.map((bytes) => decodeProposal(bytes).id));
  return { clock, submitted, proposer, state, ids };
}

describe("proposer", () => {
  test("commands of one tick are submitted together, each with its id and the applied index as its basis", async () => {
    const { proposer, submitted } = build();
    const outcomes = [propose(proposer, command()), propose(proposer, command())];
    await turn();
    assert.deepEqual(
      submitted.map(({ length }) => length),
      [2],
    );
    const proposals = submitted.flat().map(decodeProposal);
    assert.deepEqual(
      proposals.map(({ basis }) => basis),
      [5, 5],
    );
    assert.equal(proposer.pending.count, 2);
    for (const { id } of proposals) proposer.applied(id, done);
    assert.deepEqual(await Promise.all(outcomes), [done, done]);
    assert.equal(proposer.pending.count, 0);
  });

  test("only the first outcome is returned, however often the command is applied", async () => {
    const { proposer, ids } = build();
    const outcome = propose(proposer, command());
    await turn();
    const [[id]] = ids() as [[ReturnType<typeof decodeProposal>["id"]]];
    proposer.applied(id, done);
    proposer.applied(id, { type: "refused", code: "file-not-found", detail: "a later copy" });
    assert.deepEqual(await outcome, done);
  });

  test("a proposal is not resubmitted while it is still queued on a slow link", async () => {
    const { clock, proposer, state, ids } = build();
    state.queuedBytes = 1;
    const outcome = propose(proposer, command());
    await turn();
    clock.advance(2000);
    assert.equal(ids().length, 1);
    state.queuedBytes = 0;
    clock.advance(1000);
    assert.equal(ids().length, 1, "it may have been sent a moment ago");
    clock.advance(1000);
    assert.equal(ids().length, 2);
    for (const id of ids().flat()) proposer.applied(id, done);
    await outcome;
  });

  test("a sent proposal is resubmitted even if later ones keep the link busy", async () => {
    const { clock, proposer, state, ids, submitted } = build();
    const outcomes = [propose(proposer, command())];
    await turn();
    outcomes.push(propose(proposer, command()));
    await turn();
    state.queuedBytes = submitted.flat().at(-1)?.length ?? 0;
    clock.advance(1000);
    const [lost, waiting, again] = ids();
    assert.deepEqual(again, lost);
    for (const id of [lost, waiting].flatMap((some) => some ?? [])) proposer.applied(id, done);
    await Promise.all(outcomes);
  });

  test("without an outcome, a proposal is resubmitted with the same id after 1 s, then after another 2 s", async () => {
    const { clock, proposer, ids } = build();
    const outcome = propose(proposer, command());
    await turn();
    const [[id]] = ids() as [[ReturnType<typeof decodeProposal>["id"]]];
    for (const [afterMs, count] of [
      [1000, 2],
      [1000, 2],
      [1000, 3],
      [1900, 3],
    ] as const) {
      clock.advance(afterMs);
      assert.deepEqual(
        ids().flat(),
        Array.from({ length: count }, () => id),
      );
    }
    proposer.applied(id, done);
    await outcome;
    clock.advance(10_000);
    assert.equal(ids().length, 3, "nothing is resubmitted after the outcome");
  });

  test("all pending proposals are resubmitted as soon as a leader is known", async () => {
    const { proposer, ids } = build();
    const outcomes = [propose(proposer, command()), propose(proposer, command())];
    await turn();
    proposer.resubmit();
    const [first, again] = ids();
    assert.deepEqual(again, first);
    for (const id of first ?? []) proposer.applied(id, done);
    await Promise.all(outcomes);
    proposer.resubmit();
    assert.equal(ids().length, 2, "nothing is left to submit");
  });

  test("a proposal fails with no-quorum at its deadline, and a late outcome is dropped", async () => {
    const { clock, proposer, ids } = build();
    const outcome = propose(proposer, command());
    await turn();
    clock.advance(5000);
    await assert.rejects(outcome, { code: "no-quorum", message: /^timed out after 5000 ms: the disk is busy; / });
    for (const id of new Set(ids().flat())) proposer.applied(id, done);
    assert.equal(proposer.pending.count, 0);
  });

  test("a proposal refused as expired is retried with a new id and a newer basis, within the same deadline", async () => {
    const { clock, proposer, submitted, state } = build();
    const outcome = propose(proposer, command());
    await turn();
    const [first] = submitted.flat().map(decodeProposal);
    assert.ok(first);
    clock.advance(900);
    state.applied = logIndex(70_000);
    proposer.applied(first.id, { type: "refused", code: "expired", detail: "" });
    await turn();
    const again = decodeProposal(submitted.at(-1)?.[0] as Uint8Array);
    assert.notEqual(again.id, first.id);
    assert.deepEqual([again.basis, again.command], [70_000, first.command]);
    proposer.applied(first.id, done); // a copy of the first proposal, which must not settle the retry
    clock.advance(4100);
    await assert.rejects(outcome, (error) => hasCode(error, "no-quorum"));
  });

  test("a large backlog is submitted in parts of at most 1 MiB", async () => {
    const { proposer, submitted } = build({ maxPendingBytes: 1 << 30 });
    const outcomes = Array.from({ length: 5000 }, () =>
      propose(proposer, command("x".repeat(250))).catch(() => undefined),
    );
    await turn();
    assert.ok(submitted.length > 1);
    assert.equal(submitted.flat().length, 5000);
    for (const part of submitted) assert.ok(part.reduce((sum, { length }) => sum + length, 0) <= 1 << 20);
    proposer.stop();
    await Promise.all(outcomes);
  });

  test("at the pending limit, new proposals are refused immediately until one completes", async () => {
    const { proposer, ids } = build({ maxPendingBytes: 2000 });
    const outcomes = [propose(proposer, command()), propose(proposer, command())];
    await assert.rejects(propose(proposer, command()), (error) => hasCode(error, "too-many-requests"));
    await turn();
    const [first, second] = ids().flat();
    assert.ok(first && second);
    proposer.applied(first, done);
    const third = propose(proposer, command());
    await turn();
    for (const id of ids().flat()) proposer.applied(id, done);
    assert.deepEqual(await Promise.all([...outcomes, third]), [done, done, done]);
  });

  test("stopping fails pending proposals, refuses new ones, and submits nothing more", async () => {
    const { clock, proposer, submitted } = build();
    const outcome = propose(proposer, command());
    proposer.stop();
    await assert.rejects(outcome, (error) => hasCode(error, "no-quorum"));
    await assert.rejects(propose(proposer, command()), (error) => hasCode(error, "no-quorum"));
    await turn();
    clock.advance(10_000);
    assert.deepEqual(submitted, []);
  });

  test("a command that cannot be encoded is refused and does not stay pending", async () => {
    const { proposer } = build();
    await assert.rejects(propose(proposer, command("x".repeat(300))), (error) => hasCode(error, "invalid-request"));
    assert.equal(proposer.pending.count, 0);
  });

  test("the proposal of an aborted request is neither sent nor resubmitted", async () => {
    const { clock, proposer, submitted } = build();
    let isAborted = true;
    const never = propose(proposer, { ...command(), requester: { isAborted: () => isAborted } });
    await assert.rejects(never, { code: "upload-aborted" });
    assert.deepEqual(submitted.flat(), []);
    isAborted = false;
    const late = propose(proposer, { ...command(), requester: { isAborted: () => isAborted } });
    await turn();
    assert.equal(submitted.flat().length, 1);
    isAborted = true;
    clock.advance(1000);
    await assert.rejects(late, { code: "upload-aborted" });
    assert.deepEqual([submitted.flat().length, proposer.pending.count], [1, 0]);
  });

  test("two requests with the same id share one command", async () => {
    const { proposer, submitted } = build();
    const id = newCommandId();
    const both = [{ id, isAborted: () => true }, { id }].map((requester) =>
      propose(proposer, { ...command(), requester }),
    );
    await turn();
    assert.equal(submitted.flat().length, 1);
    proposer.applied(id, done);
    assert.deepEqual(await Promise.all(both), [done, done]);
  });
});
