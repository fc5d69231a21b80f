/** Deposits, from level 4 on. */
import { type Arrival, arrivalAt, arrive, countOnArrival, refuseArrival, refuseLoss } from "./arrival.ts";
import { readsAlike, withAttributes } from "./attributes.ts";
import { refuseByClient } from "./decide-client.ts";
import { withAclEpoch } from "./decide-edit.ts";
import {
  bringsBytes,
  changeOf,
  type Deposit,
  type DepositWithBytes,
  defaultContentType,
  discardCopies,
  factsOf,
  hasBytes,
  placeCopies,
  refuseByUpload,
  renewed,
  renews,
} from "./deposit-copies.ts";
import { refuseWeakening } from "./destruction.ts";
import type { Draft } from "./draft.ts";
import { redescribe } from "./file-changes.ts";
import { countOf, type StandingTerms, termsOf, withTerms } from "./file-terms.ts";
import { countPresent, isReadable } from "./holders.ts";
import { expiryTime, isLocked } from "./locks.ts";
import { refuseByFile } from "./preconditions.ts";
import { recountHolders, refuseByCount } from "./replica-count.ts";
import type { FileContext, FileRecord, Outcome } from "./types.ts";
import { hasPublicAcl } from "./visibility.ts";

/**
 * What would be refused whatever the name has comes before the preconditions (RFC 9110 §13.2.1). The bytes that the name has
 * already are no new version, unless S3 or a lock demands one: the current version is edited, and keeps its replicas unless the
 * deposit brings fresher ones.
 */
export function decideDeposit(draft: Draft, context: FileContext, deposit: Deposit): Outcome {
  const arrival = arrivalAt(draft, context, deposit, deposit.name);
  const { current, client } = arrival;
  const { group } = draft;
  const refusal =
    refuseByClient(client, deposit) ??
    refuseByUpload(draft, deposit) ??
    refuseByCount(deposit.replicas, group.members) ??
    refuseByFile(deposit.preconditions, current, group.level);
  if (refusal !== undefined) return refusal;
  const isSame = current !== undefined && hasBytes(current, deposit) && !makesVersion(arrival, deposit, current);
  if (isSame) {
    if (isReadable(current.holders, group.members) && !renews(deposit, current, group))
      return keepBytes(draft, arrival, deposit, current);
    if (!bringsBytes(deposit)) return { type: "bytes-needed" };
    // The id of an S3 version is that of its blob, so fresher copies make a new version. Lost bytes are restored in any case.
    if (!isProtected(arrival, current) || (deposit.isNewVersion !== true && countPresent(current.holders) === 0))
      return replaceCopies(draft, arrival, deposit, current);
  }
  const incoming = { sizeBytes: deposit.sizeBytes, partsBytes: deposit.completes?.partsBytes };
  const refused =
    (deposit.isRevert && refuseLoss(arrival)) ??
    refuseArrival(arrival, incoming, draft.counts.clients.get(deposit.clientId));
  if (refused !== undefined) return refused;
  return bringsBytes(deposit) ? storeVersion(draft, arrival, deposit, isSame) : { type: "bytes-needed" };
}

/** Whether the current version stays as it is beside whatever replaces it. */
function isProtected({ rules, time }: Arrival, current: FileRecord): boolean {
  return rules.s3Versions === "enabled" || current.s3Version === "own" || isLocked(current, expiryTime(time));
}

function makesVersion(arrival: Arrival, deposit: Deposit, current: FileRecord): boolean {
  if (deposit.isRevert === true) return true;
  if (!isProtected(arrival, current)) return false;
  const terms = termsOfSameBytes(deposit, current);
  const readsTheSame = terms.contentType === current.contentType && readsAlike(terms.attributes, current.attributes);
  return deposit.isNewVersion === true || !readsTheSame || refuseWeakening(current, terms, deposit) !== undefined;
}

/** S3 names all attributes of an object at once; any other deposit keeps those that it does not name. */
function termsOfSameBytes(deposit: Deposit, current: FileRecord): StandingTerms {
  const namesAll = deposit.isNewVersion === true && deposit.attributes !== undefined;
  return withTerms({ ...termsOf(current), ...countOf(current), ...(namesAll && { attributes: undefined }) }, deposit);
}

function redeposited(draft: Draft, { index, rules }: Arrival, deposit: Deposit, current: FileRecord): FileRecord {
  const { at, isNewVersion = false } = deposit;
  const by = { index, at, level: draft.group.level, isNewVersion };
  const described = redescribe(current, termsOfSameBytes(deposit, current), by);
  return renewed(rules, at, withAclEpoch(draft, index, described, deposit.attributes));
}

function keepBytes(draft: Draft, arrival: Arrival, deposit: Deposit, current: FileRecord): Outcome {
  if (bringsBytes(deposit)) discardCopies(draft, deposit, []);
  const described = redeposited(draft, arrival, deposit, current);
  if (described === current) return { type: "deposited", how: "unchanged", record: current };
  const record = { ...described, holders: recountHolders(current, described.replicas, deposit.ranking, draft.group) };
  draft.changeFile(current, record);
  return { type: "deposited", how: changeOf(current, record), record };
}

/** The same version with another blob. */
function replaceCopies(draft: Draft, arrival: Arrival, deposit: DepositWithBytes, current: FileRecord): Outcome {
  const described = redeposited(draft, arrival, deposit, current);
  const holders = placeCopies(deposit, described.replicas, draft.group.members);
  if ("type" in holders) return holders;
  const record = { ...described, blob: factsOf(deposit), holders };
  const wasLost = !isReadable(current.holders, draft.group.members);
  draft.changeFile(current, record);
  discardCopies(draft, deposit, holders);
  return { type: "deposited", how: wasLost ? "replaced" : changeOf(current, record), record };
}

function storeVersion(draft: Draft, arrival: Arrival, deposit: DepositWithBytes, isSame: boolean): Outcome {
  const { current, clientId, name } = arrival;
  const { members } = draft.group;
  const keepsAttributes = current !== undefined && hasBytes(current, deposit) && deposit.isNewVersion !== true;
  // A lock and an ACL belong to one version, and pass only to one that differs in nothing but its copies.
  const ofVersion =
    isSame && current !== undefined
      ? { isPublic: hasPublicAcl(draft, clientId, name, current) }
      : { retention: undefined, isHeld: undefined, isPublic: undefined };
  const { replicas, hasUsualCount } = countOnArrival(arrival, current, deposit.defaultReplicas, members);
  const before: StandingTerms = {
    replicas,
    hasUsualCount,
    contentType: current?.contentType ?? defaultContentType,
    attributes: keepsAttributes ? withAttributes(current.attributes, ofVersion) : undefined,
  };
  const terms = withTerms(before, deposit);
  const holders = placeCopies(deposit, terms.replicas, members);
  if ("type" in holders) return holders;
  const record = arrive(
    draft,
    arrival,
    {
      blob: factsOf(deposit),
      holders,
      replicas: terms.replicas,
      hasUsualCount: terms.hasUsualCount,
      contentType: terms.contentType,
      attributes: terms.attributes,
    },
    { requested: deposit.attributes },
  );
  discardCopies(draft, deposit, holders);
  return { type: "deposited", how: current === undefined ? "created" : "replaced", record };
}
