/** The problems of files that lack replicas or their encryption key. Each file counts towards one problem. */

import { storingMembers } from "../../../catalog/placement/members.ts";
import { isReadOnDemand } from "../../../catalog/placement/remote-replica.ts";
import { reachabilityOfRemote } from "../../../maintenance/health/file-state.ts";
import { isReadOnly } from "../../../maintenance/health/remote-state.ts";
import type { Facts } from "../facts.ts";
import { isMajorityUp } from "../forecast.ts";
import { keyNames, stepsToReturn, stepToOpenRemotes } from "./keys.ts";
import { startableNodes } from "./nodes.ts";
import { type Finding, problemSource, type Severity, type Step } from "./types.ts";

const codes = [
  "files-lost",
  "files-undecryptable",
  "files-unreachable",
  "files-at-risk",
  "files-short",
  "files-colocated",
  "files-counting",
  "versions-undecryptable",
  "uploads-broken",
] as const;
type Code = (typeof codes)[number];

const listFiles: Step = { code: "list-unsafe-files", values: {}, command: "deposito status --files", reversible: true };
const restoreFiles: Step = { code: "restore-files", values: {}, reversible: false };
const abortUploads: Step = { code: "abort-uploads", values: {}, reversible: false };
const leaveOnRemote: Step = { code: "leave-on-remote", values: {}, reversible: true };
const ofCluster = { subject: "cluster", values: {}, steps: [], forClients: true } as const;

export const fileProblems = problemSource(codes, (facts) => {
  const { short, colocated, atRisk, unreadable, lost, isExact } = facts.risk;
  const { keyAway, keyGone, uploadFiles } = facts.unreadable;
  const returns = stepsToReturnHolders(facts);
  const awaitsReturn = returns.length > 0 || !isMajorityUp(facts);
  const repairs = [...(awaitsReturn ? returns.map((step) => withRoom(facts, step)) : [repairStep(facts)]), listFiles];
  const isOnDemand = facts.remotes.some(({ record }) => isReadOnDemand(record));
  return [
    ...counted("files-lost", "critical", lost - keyGone, [listFiles, restoreFiles]),
    ...withoutKey(facts),
    ...counted("files-unreachable", "critical", unreadable - lost - keyAway, [...returns, listFiles]),
    ...counted("files-at-risk", "warning", atRisk, isOnDemand ? [...returns, leaveOnRemote, listFiles] : repairs),
    ...counted("files-short", "warning", short - colocated - atRisk - unreadable, repairs),
    ...counted("files-colocated", "warning", colocated, repairs),
    ...(isExact ? [] : [{ ...ofCluster, code: "files-counting", severity: "warning" } as const]),
    ...counted("uploads-broken", "info", uploadFiles, [abortUploads]),
  ];
});

function counted(code: Code, severity: Severity, files: number, steps: readonly Step[]): readonly Finding<Code>[] {
  return files > 0 ? [{ ...ofCluster, code, severity, values: { files }, steps }] : [];
}

function withoutKey(facts: Facts): readonly Finding<Code>[] {
  const { keyAway, keyGone, versions } = facts.unreadable;
  const givenUp = facts.keys.filter(({ isGivenUp }) => isGivenUp);
  const away = facts.keys.filter(({ isGivenUp, openedBy }) => !isGivenUp && openedBy.length === 0);
  const findKey = givenUp.flatMap((key) => stepsToReturn(facts, key));
  return [
    ...counted("files-lost", "critical", keyGone, [...findKey, listFiles, restoreFiles]).map((lost) => ({
      ...lost,
      subject: "encryption-key",
      values: { ...lost.values, keys: givenUp.flatMap(keyNames) },
    })),
    ...counted("files-undecryptable", "critical", keyAway, [
      ...away.flatMap((key) => stepsToReturn(facts, key)),
      listFiles,
    ]),
    ...counted("versions-undecryptable", "info", versions, findKey),
  ];
}

/** One step names all absent holders, because the counts do not tell which of them a file needs. */
function stepsToReturnHolders(facts: Facts): readonly Step[] {
  const nodes = startableNodes(facts).filter((id) =>
    facts.nodes.some(({ member }) => member.id === id && member.state !== "lost"),
  );
  const remotes = facts.remotes
    .filter((each) => reachabilityOfRemote(each) === "away")
    .map(({ record }) => record.name);
  const lackingKey = remotes.length > 0 ? stepToOpenRemotes(facts)?.values["nodes"] : undefined;
  return nodes.length + remotes.length > 0
    ? [
        {
          code: "return-holders",
          values: { nodes, remotes, ...(lackingKey !== undefined && { lackingKey }) },
          reversible: true,
        },
      ]
    : [];
}

/** Some of the files may wait for room, and not for a holder. */
function withRoom({ quorums, lowSpace }: Facts, step: Step): Step {
  const full = storingMembers(quorums.members).flatMap(({ id }) => (lowSpace.full.includes(id) ? id : []));
  return full.length > 0 ? { ...step, values: { ...step.values, full } } : step;
}

function repairStep({ quorums, replicas, remotes }: Facts): Step {
  const lacksRoom =
    replicas.unplaced > 0 ||
    storingMembers(quorums.members).some(({ id }) => !quorums.writable.includes(id)) ||
    remotes.some(({ condition }) => isReadOnly(condition));
  return { code: lacksRoom ? "make-room" : "wait-for-repair", values: {}, reversible: true };
}
