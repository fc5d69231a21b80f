/** Generates random walks of a catalog: deposits, edits, removals, reports and fences that mostly fit its state. */
import * as fc from "fast-check";
import { type LogIndex, type NodeId, writeSequence } from "../../../node/base/ids.ts";
import { namesChangedBy } from "../../../node/catalog/commands/command-layouts.ts";
import type {
  Command,
  FileCommand,
  Preconditions,
  ReplicaReport,
} from "../../../node/catalog/commands/command-types.ts";
import type { FileName } from "../../../node/catalog/model/names.ts";
import { fileTag } from "../../../node/catalog/model/preconditions.ts";
import { parsePublicName } from "../../../node/catalog/tables/publications.ts";
import { readMember } from "../../../node/catalog/tables/read-rows.ts";
import { nextPosition } from "../../support/report-positions.ts";
import {
  ann,
  bob,
  count,
  deposit,
  edit,
  fence,
  founderEpoch,
  nodes,
  noPreconditions,
  remove,
  sha,
  type TestCatalog,
} from "./fixture.ts";
import { allReplicas } from "./invariant-checker.ts";

const members = nodes(5);
const anyClient = fc.constantFrom(ann, bob);
const anyName = fc.constantFrom("a", "b", "b/c");
const anyContent = fc.constantFrom("", "x", "yy");
const anyNodes = fc.shuffledSubarray([...members, "n9" as NodeId]);
const anyReplicas = fc.option(fc.integer({ min: 1, max: 6 }).map(count), { nil: undefined });
const anyType = fc.option(fc.constantFrom("text/plain", "image/png"), { nil: undefined });
const anyPreconditions: fc.Arbitrary<Preconditions> = fc.oneof(
  { weight: 6, arbitrary: fc.constant(noPreconditions) },
  { weight: 1, arbitrary: fc.constant<Preconditions>({ ...noPreconditions, ifNoneMatch: { type: "any" } }) },
  {
    weight: 1,
    arbitrary: anyContent.map(
      (text): Preconditions => ({ ...noPreconditions, ifMatch: { type: "tags", tags: [fileTag(sha(text))] } }),
    ),
  },
);

/** One step of a walk. `pick` chooses among the catalog's rows when the step is executed. */
export type Step =
  | { readonly type: "command"; readonly make: (serial: number) => Command }
  | { readonly type: "report"; readonly kind: ReplicaReport["type"]; readonly pick: number }
  | { readonly type: "fence"; readonly node: NodeId; readonly behind: number };

const depositStep = fc
  .record({
    clientId: anyClient,
    name: anyName,
    content: anyContent,
    holders: anyNodes,
    replicas: anyReplicas,
    contentType: anyType,
    ranking: anyNodes,
    preconditions: anyPreconditions,
    bare: fc.nat(9),
  })
  .map(({ content, holders, bare, ...fields }): Step => {
    const isBare = bare === 0;
    return {
      type: "command",
      make: (serial) => deposit(content, isBare ? undefined : serial, isBare ? [] : holders, fields),
    };
  });
const editStep = fc
  .record({
    clientId: anyClient,
    name: anyName,
    replicas: anyReplicas,
    contentType: anyType,
    ranking: anyNodes,
  })
  .map((fields): Step => ({ type: "command", make: () => edit(fields) }));
const renameStep = fc
  .record({ clientId: anyClient, name: anyName, newName: anyName as fc.Arbitrary<FileName>, ranking: anyNodes })
  .map((fields): Step => ({ type: "command", make: () => edit(fields) }));
const removeStep = fc
  .record({
    clientId: anyClient,
    name: anyName,
    preconditions: anyPreconditions,
    isPermanent: fc.constantFrom(undefined, true as const),
    allowsMissing: fc.constantFrom(undefined, true as const),
  })
  .map((fields): Step => ({ type: "command", make: () => remove(fields) }));
const rulesStep = fc
  .record({
    clientId: anyClient,
    folder: fc.constantFrom("", "b/"),
    restorableMs: fc.constantFrom(null, 0, 7),
    s3Versions: fc.constantFrom(null, "enabled" as const, "suspended" as const),
    replicas: fc.constantFrom(null, count(1), count(3)),
  })
  .map((fields): Step => ({ type: "command", make: () => ({ type: "set-rules", ...fields }) }));
/** Two clients compete for the same public names. */
const publishStep = fc
  .record({
    clientId: anyClient,
    folder: fc.constantFrom("a/", "b/"),
    name: fc.constantFrom(null, undefined, ...["one", "two"].map((name) => parsePublicName(name))),
    reads: fc.constantFrom(null, ["*"]),
  })
  .map((fields): Step => ({ type: "command", make: () => ({ type: "set-publication", ...fields }) }));
function reportStep(kinds: readonly ReplicaReport["type"][]): fc.Arbitrary<Step> {
  return fc
    .record({ kind: fc.constantFrom(...kinds), pick: fc.nat() })
    .map((fields) => ({ type: "report", ...fields }));
}
const fenceStep = fc
  .record({ node: fc.constantFrom(...members), behind: fc.integer({ min: -2, max: 20 }) })
  .map((fields): Step => ({ type: "fence", ...fields }));

const changeStep = fc.oneof(depositStep, editStep, removeStep, renameStep);
/** Groups of commands. Within a group, no two commands change the same name. */
export const anyFileCommands: fc.Arbitrary<readonly (readonly FileCommand[])[]> = fc
  .array(fc.array(changeStep, { minLength: 1, maxLength: 5 }), { maxLength: 20 })
  .map((groups) => {
    let serial = 0;
    return groups.map((steps) => {
      const taken = new Set<string>();
      return steps.flatMap((step) => {
        const command = step.type === "command" ? (step.make((serial += 1)) as FileCommand) : undefined;
        const names = command === undefined ? [] : namesChangedBy(command);
        if (command === undefined || names.some((name) => taken.has(name))) return [];
        for (const name of names) taken.add(name);
        return command;
      });
    });
  });

export function anyWalk(options: { readonly withLoss: boolean }): fc.Arbitrary<readonly Step[]> {
  const kinds: readonly ReplicaReport["type"][] = options.withLoss ? ["made", "lost", "dropped"] : ["made", "dropped"];
  const step = fc.oneof(
    { weight: 7, arbitrary: depositStep },
    { weight: 4, arbitrary: editStep },
    { weight: 1, arbitrary: removeStep },
    { weight: 1, arbitrary: renameStep },
    { weight: 1, arbitrary: rulesStep },
    { weight: 1, arbitrary: publishStep },
    { weight: 6, arbitrary: reportStep(kinds) },
    { weight: 1, arbitrary: fenceStep },
  );
  return fc.array(step, { maxLength: 40, size: "max" });
}

/** Builds the command of a step. `serial` grows with each step and numbers the blob and the staged copy. */
export function commandOf(catalog: TestCatalog, step: Step, serial: number): Command {
  switch (step.type) {
    case "command":
      return withCurrentEpochs(catalog, step.make(serial));
    case "fence":
      return fence(step.node, Math.max(0, serial - step.behind), epochOf(catalog, step.node));
    case "report": {
      const rows = allReplicas(catalog);
      const row = rows[step.pick % Math.max(1, rows.length)];
      if (row === undefined)
        return {
          type: "report-replicas",
          node: "n1" as NodeId,
          membershipEpoch: founderEpoch,
          position: 0,
          reports: [],
        };
      const { blobId } = row.blob;
      const reported: ReplicaReport =
        step.kind === "made"
          ? { type: "made", blobId, writeSequence: writeSequence(serial) }
          : { type: step.kind, blobId };
      return {
        type: "report-replicas",
        node: row.node,
        membershipEpoch: epochOf(catalog, row.node),
        position: nextPosition(),
        reports: [reported],
      };
    }
  }
}

/** Sets the current membership epochs in a deposit's copies, as a coordinator would. */
function withCurrentEpochs(catalog: TestCatalog, command: Command): Command {
  if (command.type !== "deposit") return command;
  const copies = command.copies.map((copy) => ({ ...copy, membershipEpoch: epochOf(catalog, copy.node) }));
  return { ...command, copies };
}

function epochOf(catalog: TestCatalog, node: NodeId): LogIndex {
  return readMember(catalog, node)?.membershipEpoch ?? founderEpoch;
}

export const walkMembers = members;
