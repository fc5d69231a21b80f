/** The parts of a policy's dialog: the JSON editor, and the server's preview of the change. */

import { useId, useRef } from "preact/hooks";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { DepositoClient } from "../../client/index.ts";
import type { PolicyDraft, PolicyPreview } from "../../client/wire/policy.ts";
import { useQuery } from "../components/async-hooks.ts";
import { Button } from "../components/button.tsx";
import { PolicyChanged } from "../state/access/save-policy.ts";
import { text } from "../text/text.ts";

/** The characters shown on each side of an error. */
const excerptLength = 40;

/** The last preview stays while the next one loads, so that the dialog does not jump. `isValid` is about this draft. */
export function usePreview(client: DepositoClient, draft: PolicyDraft | undefined) {
  const wanted = JSON.stringify(draft ?? null);
  const { key, data, error } = useQuery(
    wanted,
    async (signal) => draft && (await client.policies.preview(draft, { signal })),
  );
  const preview = error === undefined ? data : undefined;
  return { preview, error, isValid: key === wanted && preview !== undefined && preview.error === undefined };
}

export function policyMessageOf(error: unknown): string | undefined {
  return error instanceof PolicyChanged ? text.value.access.policies.changed : undefined;
}

export function holdersText({ users, groups }: Pick<PolicyPreview, "users" | "groups">): string {
  return namesText([...users, ...groups.map(text.value.access.policies.group)]);
}

const maxNamed = 20;

/** Names the first few, because a group or a policy can have thousands of users. */
export function namesText(names: readonly string[]): string {
  const named = escapeUnprintable(names.slice(0, maxNamed).join(", "));
  return names.length > maxNamed ? `${named} ${text.value.lists.more}` : named;
}

interface JsonFieldProps {
  readonly value: string;
  readonly error: PolicyPreview["error"];
  readonly onChange: (value: string) => void;
}

export function JsonField({ value, error, onChange }: JsonFieldProps) {
  const { policies: strings } = text.value.access;
  const editor = useRef<HTMLTextAreaElement>(null);
  const errorId = useId();
  const { line = 1, column = 1 } = error ?? {};
  const lines = value.split(/\r?\n/);
  const faulty = lines[line - 1] ?? "";
  const goToError = () => {
    const offset = lines.slice(0, line - 1).reduce((sum, each) => sum + each.length + 1, column - 1);
    // Browsers scroll to the caret on focus, but not to a selection.
    editor.current?.setSelectionRange(offset, offset);
    editor.current?.focus();
    editor.current?.setSelectionRange(offset, offset + 1);
  };
  return (
    <>
      <label>
        <span>{strings.document}</span>
        <textarea
          ref={editor}
          class="mono policy-json"
          rows={14}
          value={value}
          spellcheck={false}
          autocapitalize="none"
          aria-invalid={error !== undefined}
          aria-describedby={errorId}
          onInput={({ currentTarget }) => onChange(currentTarget.value)}
        />
      </label>
      {error !== undefined && (
        <div id={errorId} class="problem fields" role="status">
          <p>
            {error.line !== undefined && <strong>{strings.position(line, column)}: </strong>}
            {escapeUnprintable(error.message)}
          </p>
          {error.line !== undefined && (
            <>
              <pre class="policy-excerpt">
                {faulty
                  .slice(0, column - 1)
                  .slice(-excerptLength)
                  .trimStart()}
                <mark>{faulty[column - 1] ?? " "}</mark>
                {faulty.slice(column, column + excerptLength)}
              </pre>
              <Button onClick={goToError}>{strings.goToError}</Button>
            </>
          )}
        </div>
      )}
    </>
  );
}

interface EffectsProps {
  readonly preview: PolicyPreview | undefined;
  /** The sentence for a change that affects no user. */
  readonly nobody: string;
}

/** Whom the change affects, and what becomes public. */
export function Effects({ preview, nobody }: EffectsProps) {
  const { policies: strings } = text.value.access;
  if (preview === undefined || preview.error !== undefined) return <div role="status" />;
  const names = holdersText(preview);
  const affected = names === "" ? nobody : strings.affects(names);
  return (
    <div role="status" class="dry-run">
      <ul class="rights">
        <li>{preview.affectsAllKeys ? strings.affectsAll : affected}</li>
        {preview.becomesPublic ? <li class="grave">{strings.becomesPublic}</li> : <li>{strings.staysPrivate}</li>}
        {(["reads", "lists", "writes"] as const).map((kind) =>
          preview.public?.[kind].map((pattern) => (
            <li key={pattern} class="caution">
              {strings.anyoneCan[kind]} <bdi>{escapeUnprintable(pattern)}</bdi>
            </li>
          )),
        )}
      </ul>
    </div>
  );
}
