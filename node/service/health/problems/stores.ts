/**
 * The problems that the backup, cold storage and mirrors have in common. Each of these is called a *store* here. A
 * problem's code begins with the store's kind, as in `mirror-failing`.
 */

import type { RemoteRecord, StorePlace } from "../../../catalog/model/remote-types.ts";
import type { RemoteView } from "../../../maintenance/health/remote-state.ts";
import { isFolder } from "../../../remote/types.ts";
import type { Facts } from "../facts.ts";
import { stepToOpenRemotes } from "./keys.ts";
import type { Finding, Step, Values } from "./types.ts";

type Kind = "remote" | "mirror";

export interface Store<OfKind extends Kind = Kind>
  extends Pick<RemoteView, "condition" | "lastError" | "sharesDiskWith"> {
  readonly kind: OfKind;
  readonly record: StorePlace &
    Pick<RemoteRecord, "isOnOwnMachine" | "contestedAt" | "isReadOnly"> & { readonly state: string };
}

const sharedCodes = ["failing", "shares-disk", "shares-machine", "contested"] as const;
type Code<OfKind extends Kind> = `${OfKind}-${(typeof sharedCodes)[number]}`;

export function storeCodes<OfKind extends Kind>(kind: OfKind): readonly Code<OfKind>[] {
  return sharedCodes.map((code) => `${kind}-${code}` as const);
}

export function advise(code: string, values: Values = {}): Step {
  return { code, values, reversible: true };
}

/** A step whose command is `deposito remote`, followed by `words`. */
export function run(code: string, words: string, reversible = true): Step {
  return { code, values: {}, command: `deposito remote ${words}`, reversible };
}

/** Offers the step only while the store is up, because its command would otherwise fail. */
export function ifUp({ condition }: Store, step: Step): readonly Step[] {
  return condition === "up" ? [step] : [];
}

/** The fields that most findings about a store share: a warning that clients may see, without steps. */
export function warningAbout({ kind, record: { name } }: Store): Omit<Finding, "code"> {
  return { severity: "warning", subject: name, values: { [kind]: name }, steps: [], forClients: true };
}

export function stateValues({ kind, record, condition }: Store): Values {
  return { [kind]: record.name, state: condition, ...(isFolder(record) && { kind: "folder" }) };
}

function takeOver({ record }: Store): Step {
  return run("take-over-remote", `set ${record.name} --take-over`, false);
}

/**
 * Whether this cluster was restored only to rehearse, so that the original still owns the store. No take-over is
 * advised then, because it would take the store from a server that is in use.
 */
function isRehearsal({ record, condition }: Store): boolean {
  return record.isReadOnly === true && condition === "foreign";
}

/** The steps that end the store's condition. */
export function repairsOf(store: Store, facts: Facts): readonly Step[] {
  const { kind, record, condition, lastError } = store;
  const values = { remote: record.name };
  const allowAccess = advise(isFolder(record) ? "open-backup-folder" : "renew-remote-key");
  switch (condition) {
    case "up":
    case "unknown":
      return [];
    case "unreachable":
      return [advise(isFolder(record) ? "mount-backup-disk" : "reach-remote", values)];
    case "refused":
      return [
        ...(facts.keys.some(({ isGivenUp }) => isGivenUp) ? [advise("replace-closed-remote")] : []),
        stepToOpenRemotes(facts) ?? allowAccess,
      ];
    case "full": {
      // More space would not help a folder that is read-only.
      const isUnwritable = isFolder(record) && /read-only|only for reading/.test(lastError?.message ?? "");
      return [isUnwritable ? allowAccess : advise(`free-${kind}-space`, values)];
    }
    case "foreign":
      if (isRehearsal(store)) return [advise("end-rehearsal")];
      // The store also counts as foreign if its `owner` object is in an archive tier, and so cannot be read.
      if (lastError?.message.includes("archive tier")) return [advise("leave-archive")];
      return [...(kind === "mirror" ? [run("remove-foreign-mirror", `remove ${record.name}`)] : []), takeOver(store)];
  }
}

export function failure<OfKind extends Kind>(store: Store<OfKind>, steps: readonly Step[]): Finding<Code<OfKind>> {
  const { kind, lastError } = store;
  const values = { ...stateValues(store), ...(isRehearsal(store) && { isRehearsal: true }) };
  return {
    ...warningAbout(store),
    code: `${kind}-failing`,
    values: { ...values, ...(lastError && { error: lastError.message }) },
    steps,
    // Clients do not get the error's text, because it may contain the store's address.
    forClients: { values },
  };
}

/**
 * Yields the problems of a store that shares a disk or a machine with the data, or that a copy of this cluster uses
 * too. The latter is a warning only if `isCrowded`: the points that stay for that copy are filling the store's list.
 */
export function* sharing<OfKind extends Kind>(
  store: Store<OfKind>,
  isCrowded: () => boolean = () => false,
): Generator<Finding<Code<OfKind>>> {
  const { kind, record } = store;
  const warning = warningAbout(store);
  const move = (code: string) => [advise(kind === "mirror" ? "replace-mirror" : code, { remote: record.name })];
  if (record.state === "active" && store.sharesDiskWith !== undefined)
    yield { ...warning, code: `${kind}-shares-disk`, steps: move("move-backup-folder") };
  if (record.state === "active" && record.isOnOwnMachine)
    yield { ...warning, code: `${kind}-shares-machine`, steps: move("replace-standby") };
  if (record.contestedAt !== undefined)
    yield {
      ...warning,
      severity: isCrowded() ? "warning" : "info",
      code: `${kind}-contested`,
      isNotified: true,
      steps: ifUp(store, takeOver(store)),
      forClients: false,
    };
}

/** The finding for objects and backups on the store that the catalog does not know. */
export function unknownContent(
  store: Store,
  counts: { readonly objects?: number; readonly backups: number },
): Omit<Finding, "code"> {
  const { kind, record } = store;
  return {
    severity: "info",
    subject: record.name,
    values: { [kind]: record.name, ...counts },
    steps: [
      ...(counts.backups > 0 ? ifUp(store, run("list-unknown-points", `points ${record.name}`)) : []),
      ...ifUp(store, run("preview-remote-prune", `prune ${record.name} --dry-run`)),
    ],
    forClients: false,
  };
}
