/** The form around a change of rules. It shows the change's dry run, and applies the change only after that. */

import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { acceptedEdit, effectsOf, isRisky } from "../../client/display/folder-rules.ts";
import type { FolderRulesJson, RulesEdit, RulesPlanJson } from "../../client/index.ts";
import { useAction, useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice } from "../components/form-fields.tsx";
import { changeRules, rules } from "../state/rules/rules.ts";
import { cautionsOf, isIrreversible } from "../state/rules/settings.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { describeCaution, describeEffect } from "./describe.ts";

/** A dry run scans the whole folder, so it waits for a pause in typing. */
const typingPauseMs = 250;

interface ChangeFormProps {
  readonly folders: readonly FolderRulesJson[];
  /** Undefined while there is nothing to apply. */
  readonly edit: RulesEdit | undefined;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

export function ChangeForm({ folders, edit, onClose, children }: ChangeFormProps) {
  const key = JSON.stringify(edit ?? null);
  const dryRun = useQuery(key, (signal) => planAfterPause(edit, signal));
  const { isBusy, error, submit } = useAction();
  // Consent is given to one edit, and does not carry over to the next.
  const [consentedKey, setConsentedKey] = useState<string>();
  const { rules: strings, cancel } = text.value;
  const isSettled = dryRun.key === key;
  const plan = isSettled && dryRun.error === undefined ? dryRun.data : undefined;
  const review = edit && plan && reviewOf(folders, edit, plan);
  const isReady = review !== undefined && (!review.needsConsent || consentedKey === key);
  const actions = useRef<HTMLDivElement>(null);
  const needsConsent = review?.needsConsent === true;
  // The warnings lengthen the form, and would push the checkbox out of view.
  useEffect(() => {
    if (needsConsent) actions.current?.scrollIntoView({ block: "nearest" });
  }, [needsConsent]);
  const apply = async () => {
    if (edit === undefined || plan === undefined || !isReady) return;
    await changeRules(acceptedEdit(edit, plan));
    onClose();
  };
  return (
    <form class="fields" onSubmit={submit(apply)}>
      {children}
      <div class="dry-run" role="status">
        {edit !== undefined && !isSettled && <p class="dim">{strings.checking}</p>}
        {review !== undefined && (
          <>
            <p class="dim">{strings.ifApplied}</p>
            <ul>
              {review.lines.map(({ line, tone }) => (
                <li key={line} class={tone}>
                  {line}
                </li>
              ))}
            </ul>
          </>
        )}
      </div>
      {needsConsent && (
        <Choice
          label={strings.consent}
          checked={consentedKey === key}
          onChange={({ currentTarget }) => setConsentedKey(currentTarget.checked ? key : undefined)}
        />
      )}
      <ErrorMessage error={(isSettled ? dryRun.error : undefined) ?? error} />
      <div class="dialog-actions" ref={actions}>
        <Button disabled={isBusy} onClick={onClose}>
          {cancel}
        </Button>
        <Button type="submit" class={needsConsent ? "grave" : "primary"} disabled={!isReady} aria-busy={isBusy}>
          {strings.apply}
        </Button>
      </div>
    </form>
  );
}

async function planAfterPause(edit: RulesEdit | undefined, signal: AbortSignal): Promise<RulesPlanJson | undefined> {
  if (edit === undefined) return undefined;
  await new Promise((resolve) => setTimeout(resolve, typingPauseMs));
  signal.throwIfAborted();
  return await client.peek()?.rules.plan(edit, { signal });
}

function reviewOf(folders: readonly FolderRulesJson[], edit: RulesEdit, plan: RulesPlanJson) {
  const strings = text.value.rules.effects;
  const lines = effectsOf(plan, edit).map((effect) => ({
    line: describeEffect(effect),
    tone: isRisky(effect) ? "grave" : effect.type === "cold-rule" ? "caution" : undefined,
  }));
  if (plan.files > 0 && edit.lock !== undefined) lines.push({ line: strings.locksStay(plan.files), tone: undefined });
  if (lines.length === 0) lines.push({ line: strings.none(plan.files), tone: undefined });
  for (const caution of cautionsOf(folders, edit, rules.value?.defaultEncryption !== undefined))
    lines.push({ line: describeCaution(caution), tone: isIrreversible(caution) ? "grave" : "caution" });
  return { lines, needsConsent: lines.some(({ tone }) => tone === "grave") };
}
