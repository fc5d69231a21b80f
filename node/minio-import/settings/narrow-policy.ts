/**
 * Turns a policy that deposito refuses into one that allows no more. Were it left out, a job that attaches a user's
 * policies again would attach all but this one, or get the built-in policy of its name.
 */

import { z } from "zod";
import { PatternSet } from "../../base/pattern-set.ts";
import { readEmbeddedPolicy } from "../../s3-format/admin/policy.ts";
import { adminActions, createKeyAction } from "../../service/policy/actions.ts";
import { storedPolicy } from "../../service/policy/stored-policy.ts";
import type { Problem, ReportProblem } from "../problems.ts";
import { attempt } from "./system-files.ts";

const statementSchema = z.looseObject({ Effect: z.unknown(), Action: z.array(z.string()).optional() });
const documentSchema = z.looseObject({ Statement: z.array(statementSchema).nullish() });
// `s3:*` would leave out the action that reads the metrics.
const standIn = { Sid: "NotImported", Resource: ["*"] };
const allowNothing = { ...standIn, Effect: "Allow", NotAction: ["*"] };

/** Whether leaving the policy out gives nobody more. */
export function onlyAllows(json: unknown): boolean {
  const { success, data } = documentSchema.safeParse(json);
  return success && (data.Statement ?? []).every(({ Effect }) => Effect === "Allow");
}

/** Returns the document to store. If that is not all of `json`, reports why. */
export async function importedPolicy(
  json: unknown,
  { kind, subject }: Omit<Problem, "reason">,
  report: ReportProblem,
): Promise<string> {
  const effect = onlyAllows(json)
    ? "It is imported without what deposito refuses"
    : "It is imported without the refused Allow statements, and a refused Deny denies everything";
  const reportNarrowed: ReportProblem = ({ reason, ...problem }) =>
    report({ ...problem, reason: `${reason}. ${effect}` });
  const whole = await attempt(reportNarrowed, kind, subject, () => compile(json));
  if (whole !== undefined) return whole;
  const { data: document } = documentSchema.safeParse(json);
  const Statement: object[] = [];
  for (const written of document?.Statement ?? []) {
    const Action = written.Action?.flatMap(keptActions);
    if (Action?.length === 0 && written["NotAction"] === undefined) continue;
    const statement = { ...written, Action };
    if ((await tryCompile({ ...document, Statement: [statement] })) !== undefined) Statement.push(statement);
    else if (written.Effect !== "Allow") Statement.push(denialFor(Action));
  }
  const mayDeny = document === undefined || !onlyAllows({ Statement });
  const fallback = { Version: "2012-10-17", Statement: [mayDeny ? denialFor(["*", createKeyAction]) : allowNothing] };
  return (await tryCompile({ ...document, Statement })) ?? compile(fallback);
}

/** Stands in for a refused `Deny`. One that is only about making keys takes no files away. */
function denialFor(actions: readonly string[] = []): object {
  const Action = [...new Set(actions.map((each) => (each === createKeyAction ? each : "*")))];
  return { ...standIn, Effect: "Deny", Action: Action.length === 0 ? ["*"] : Action };
}

/** Of the actions that are not about files, a policy of deposito decides only `adminActions`. */
function keptActions(pattern: string): readonly string[] {
  if (!/^(?:admin|kms|sts):/.test(pattern)) return [pattern];
  return adminActions.filter((action) => covers(pattern, action));
}

function covers(pattern: string, action: string): boolean {
  return new PatternSet([pattern]).matches(action);
}

function compile(json: unknown): string {
  return storedPolicy(readEmbeddedPolicy(json)).document;
}

function tryCompile(json: unknown): Promise<string | undefined> {
  return attempt(
    () => undefined,
    "user-policy",
    "",
    () => compile(json),
  );
}
