import { DepositoError } from "../base/errors.ts";
import type { Pace } from "../base/spare-time.ts";
import { rulesOf as rulesAt } from "../catalog/folders/lookup.ts";
import { maxProposalBytes } from "../catalog/limits.ts";
import { refusalError } from "../catalog/refusal-error.ts";
import {
  changedRules,
  encodeRules,
  type FolderRules,
  markOfRules,
  type Rules,
  type RulesChange,
  readRules,
} from "../catalog/rules.ts";
import { readClient } from "../catalog/tables.ts";
import type { FileRecord } from "../catalog/types.ts";
import { requireWhole } from "./allowed.ts";
import type { Grant } from "./grant.ts";
import type { DepotOptions } from "./options.ts";
import { type AskedSetting, orderOnce } from "./order-once.ts";
import { parseCount } from "./replica-count.ts";
import { planRules, type RulesPlan } from "./rules-plan.ts";

/** So many folders of a client can have rules: each deposit looks through them. */
const mostFolders = 1000;
/** One command carries all rules of a client, besides a few fields of its own. */
const maxRulesBytes = maxProposalBytes - 256;

/** The rules of a client's folders. A key that may not do all that the client may is refused. */
export interface RuleVerbs {
  /** In the order of the folders. @throws {DepositoError} `forbidden` */
  list(grant: Grant): Promise<readonly FolderRules[]>;
  /** @throws likewise, `replicas-out-of-range`, `limit-reached` */
  set(grant: Grant, folder: string, change: RulesChange, asked?: AskedSetting): Promise<FolderRules>;
  /** @throws likewise, `upload-aborted` once the client has left */
  plan(grant: Grant, folder: string, change: RulesChange, asked?: Pick<AskedSetting, "hasLeft">): Promise<RulesPlan>;
  /** Changes all folders at once. `change` is called again where they were changed meanwhile. @throws as `set`, and what `change` throws */
  replace(
    grant: Grant,
    change: (all: readonly FolderRules[]) => readonly FolderRules[],
    asked?: AskedSetting,
  ): Promise<void>;
  /** What holds for a file, by what this node has applied. */
  of(file: Pick<FileRecord, "clientId" | "name">): Rules;
}

type Options = DepotOptions & { readonly pace: Pace };

export function ruleVerbs(options: Options): RuleVerbs {
  return {
    list: async (grant) => rulesOf(options, grant),
    set: (grant, folder, change, asked) => setRules(options, grant, folder, change, asked),
    plan: (grant, folder, change, asked) => planChange(options, grant, folder, change, asked),
    replace: (grant, change, asked) => replaceRules(options, grant, change, asked),
    of: (file) => rulesAt(options.replication.catalog, file),
  };
}

function rulesOf({ replication: { catalog } }: DepotOptions, grant: Grant): readonly FolderRules[] {
  requireWhole(grant, "see or change the rules of folders");
  return readRules(catalog, readClient(catalog, grant.clientId));
}

/** All rules as the change would leave them. @throws as `RuleVerbs.set` */
function rulesAfter(options: DepotOptions, grant: Grant, folder: string, change: RulesChange): readonly FolderRules[] {
  const members = options.replication.members();
  parseCount(change.replicas ?? undefined, members);
  parseCount(change.later?.replicas, members);
  const before = rulesOf(options, grant);
  return withinLimits(changedRules(before, folder, change), before);
}

/** Rules that are too large already may shrink. @throws {DepositoError} `limit-reached` */
function withinLimits(all: readonly FolderRules[], before: readonly FolderRules[]): readonly FolderRules[] {
  if (all.length > mostFolders)
    throw new DepositoError("limit-reached", `${mostFolders} folders can have rules: remove those of some`);
  const sizeBytes = encodeRules(all).length;
  if (sizeBytes <= maxRulesBytes || sizeBytes <= encodeRules(before).length) return all;
  const limit = `the rules of all folders would take ${sizeBytes} bytes, and the limit is ${maxRulesBytes}`;
  throw new DepositoError("limit-reached", `${limit}: remove some, or shorten lifecycle configurations`);
}

async function replaceRules(
  options: DepotOptions,
  grant: Grant,
  change: (all: readonly FolderRules[]) => readonly FolderRules[],
  asked: AskedSetting = {},
): Promise<void> {
  const { clientId } = grant;
  for (;;) {
    const standing = rulesOf(options, grant);
    const rules = withinLimits(change(standing), standing);
    const command = { type: "replace-rules", clientId, seen: markOfRules(standing), rules } as const;
    const outcome = await orderOnce(options.replication, command, asked, grant);
    if (outcome.type !== "refused") return;
    // This node has applied by now what it had not seen.
    if (outcome.code !== "precondition-failed") throw refusalError(outcome);
  }
}

async function setRules(
  options: DepotOptions,
  grant: Grant,
  folder: string,
  change: RulesChange,
  asked: AskedSetting = {},
): Promise<FolderRules> {
  rulesAfter(options, grant, folder, change);
  const { clientId } = grant;
  const command = { type: "set-rules", clientId, folder, ...change } as const;
  const outcome = await orderOnce(options.replication, command, asked, grant);
  if (outcome.type === "refused") throw refusalError(outcome);
  return rulesOf(options, grant).find((each) => each.folder === folder) ?? { folder };
}

async function planChange(
  options: Options,
  grant: Grant,
  folder: string,
  change: RulesChange,
  { hasLeft }: Pick<AskedSetting, "hasLeft"> = {},
): Promise<RulesPlan> {
  const after = rulesAfter(options, grant, folder, change);
  return await planRules(options, {
    clientId: grant.clientId,
    folder,
    before: rulesOf(options, grant),
    after,
    hasLeft,
  });
}
