/** The form around every change of a setting. It shows what the change would do, and applies it only after that. */

import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { useAction, useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Choice } from "../components/form-fields.tsx";
import { text } from "../text/text.ts";

/** A dry run scans the whole folder, so it waits for a pause in typing. */
const typingPauseMs = 250;

export interface ReviewLine {
  readonly line: string;
  /** A `grave` line needs the user's consent. */
  readonly tone?: "grave" | "caution" | undefined;
}

interface ReviewedFormProps<Edit, Plan> {
  /** Undefined while there is nothing to apply. */
  readonly edit: Edit | undefined;
  /** Says why `edit` is undefined. */
  readonly problem?: string | undefined;
  /** Omitted for a change that deletes nothing. */
  readonly dryRun?: (edit: Edit, signal: AbortSignal) => Promise<Plan> | undefined;
  readonly review?: (edit: Edit, plan: Plan | undefined) => readonly ReviewLine[];
  readonly onApply: (edit: Edit, plan: Plan | undefined) => Promise<unknown> | undefined;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

export function ReviewedForm<Edit, Plan>(props: ReviewedFormProps<Edit, Plan>) {
  const { edit, problem, dryRun, review, onApply, onClose, children } = props;
  const key = JSON.stringify(edit ?? null);
  const planned = useQuery(key, async (signal) => {
    if (edit === undefined || dryRun === undefined) return undefined;
    await new Promise((resolve) => setTimeout(resolve, typingPauseMs));
    signal.throwIfAborted();
    return await dryRun(edit, signal);
  });
  const { isBusy, error, submit } = useAction();
  // Consent is given to one edit, and does not carry over to the next.
  const [consentedKey, setConsentedKey] = useState<string>();
  const { rules: strings, cancel } = text.value;
  const isSettled = dryRun === undefined || planned.key === key;
  const isReviewed = edit !== undefined && isSettled && planned.error === undefined;
  const lines = (isReviewed && review?.(edit, planned.data)) || [];
  const needsConsent = lines.some(({ tone }) => tone === "grave");
  const isReady = isReviewed && (!needsConsent || consentedKey === key);
  const actions = useRef<HTMLDivElement>(null);
  // The warnings lengthen the form, and would push the checkbox out of view.
  useEffect(() => {
    if (needsConsent) actions.current?.scrollIntoView({ block: "nearest" });
  }, [needsConsent]);
  const apply = async () => {
    if (!isReady) return;
    await onApply(edit, planned.data);
    onClose();
  };
  return (
    <form class="fields" onSubmit={submit(apply)}>
      {children}
      {edit === undefined && problem !== undefined && (
        <p class="problem" role="alert">
          {problem}
        </p>
      )}
      <div class="dry-run" role="status">
        {edit !== undefined && !isSettled && <p class="dim">{strings.checking}</p>}
        {lines.length > 0 && (
          <>
            <p class="dim">{strings.ifApplied}</p>
            <ul>
              {lines.map(({ line, tone }) => (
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
      <ErrorMessage error={(isSettled ? planned.error : undefined) ?? error} />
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
