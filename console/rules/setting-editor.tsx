/** The choices and fields that change one setting of a folder. */

import { useId, useState } from "preact/hooks";
import { ruleFor } from "../../client/display/folder-rules.ts";
import type { FolderRulesJson, RulesSummary } from "../../client/index.ts";
import { maxReplicas } from "../state/cluster.ts";
import { changesNothing, type Draft, draftOf, editOf, maxAmount, type Unit, units } from "../state/rules/draft.ts";
import { rules } from "../state/rules/rules.ts";
import { effectiveRules, isOff, type SettingKind, withEdit } from "../state/rules/settings.ts";
import { text } from "../text/text.ts";
import { ChangeForm } from "./change-form.tsx";
import { describeSource, describeValue } from "./describe.ts";

interface EditorProps {
  readonly folders: readonly FolderRulesJson[];
  readonly folder: string;
  readonly kind: SettingKind;
  readonly remotes: readonly string[];
  readonly summary: RulesSummary | undefined;
  readonly onClose: () => void;
}

export function SettingEditor({ folders, folder, kind, remotes, summary, onClose }: EditorProps) {
  const defaultCount = summary?.replicas?.defaultCount ?? rules.peek()?.defaultReplicas;
  const [initial] = useState(() =>
    draftOf(folders, folder, kind, { replicas: defaultCount ?? 1, remote: remotes[0] ?? "" }),
  );
  const [draft, setDraft] = useState(initial);
  const group = useId();
  const strings = text.value.rules;
  const edit = editOf(folder, kind, draft);
  const withoutOwn = withEdit(folders, { folder, [kind]: null });
  const inherited = effectiveRules(withoutOwn, folder);
  const source = ruleFor(withoutOwn, folder, kind)?.folder;
  // Turning a setting off is a choice of its own only where the folder would otherwise inherit it.
  const hasOff = kind !== "replicas" && kind !== "later" && kind !== "encryption";
  const canTurnOff = hasOff && (!isOff(inherited[kind]) || initial.choice === "off");
  const option = (choice: Draft["choice"], label: string, note?: string) => (
    <label class="choice">
      <input
        type="radio"
        name={group}
        checked={draft.choice === choice}
        onChange={() => setDraft({ ...draft, choice })}
      />
      <span>
        {label} {note !== undefined && <span class="dim">({note})</span>}
      </span>
    </label>
  );
  const change = (fields: Partial<Draft>) => setDraft({ ...draft, ...fields, choice: "set" });
  const hasRemote = !isOff(effectiveRules(folders, folder).remote);
  return (
    <ChangeForm
      folders={folders}
      edit={edit && !changesNothing(folders, kind, edit) ? edit : undefined}
      onClose={onClose}
    >
      <p class="dim">{strings.kinds[kind].help}</p>
      <fieldset aria-label={strings.kinds[kind].title}>
        {kind !== "lock" &&
          option(
            "inherit",
            describeValue({ ...inherited, replicas: inherited.replicas ?? defaultCount }, kind),
            source === folder ? strings.sources.versioning : describeSource(folder, source),
          )}
        {canTurnOff && kind !== "lock" && option("off", describeValue({ folder }, kind))}
        {option("set", strings.kinds[kind].set)}
        <div class="setting-fields">
          {(kind === "replicas" || kind === "later") && (
            <ReplicasField draft={draft} max={maxReplicas.value + (hasRemote ? 1 : 0)} onChange={change} />
          )}
          {kind === "later" && <span>{strings.fields.after}</span>}
          {kind === "remote" && <RemoteField draft={draft} remotes={remotes} onChange={change} />}
          {kind !== "replicas" && kind !== "remote" && kind !== "encryption" && (
            <PeriodFields draft={draft} units={kind === "lock" ? ["year", "day"] : units} onChange={change} />
          )}
          {kind === "lock" && <ModeField draft={draft} onChange={change} />}
        </div>
        {kind === "lock" && option("off", strings.fields.lockOnRequest)}
      </fieldset>
      {edit === undefined && (
        <p class="problem" role="alert">
          {strings.fields.invalid(maxAmount(draft.unit))}
        </p>
      )}
    </ChangeForm>
  );
}

interface FieldProps {
  readonly draft: Draft;
  readonly onChange: (fields: Partial<Draft>) => void;
}

function ReplicasField({ draft, max, onChange }: FieldProps & { readonly max: number }) {
  const { fields, values } = text.value.rules;
  // A rule may date from a time with more nodes.
  const counts = Array.from({ length: Math.max(max, Number(draft.replicas)) }, (_, index) => index + 1);
  return (
    <select
      aria-label={fields.replicas}
      value={draft.replicas}
      onChange={({ currentTarget }) => onChange({ replicas: currentTarget.value })}
    >
      {counts.map((replicas) => (
        <option key={replicas} value={replicas}>
          {values.replicas(replicas)}
        </option>
      ))}
    </select>
  );
}

function RemoteField({ draft, remotes, onChange }: FieldProps & { readonly remotes: readonly string[] }) {
  return (
    <select
      aria-label={text.value.rules.fields.remote}
      value={draft.remote}
      onChange={({ currentTarget }) => onChange({ remote: currentTarget.value })}
    >
      {remotes.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}

interface PeriodProps extends Pick<FieldProps, "onChange"> {
  readonly draft: Pick<Draft, "amount" | "unit">;
  readonly units: readonly Unit[];
}

export function PeriodFields({ draft, units: offered, onChange }: PeriodProps) {
  const { fields } = text.value.rules;
  return (
    <>
      <input
        inputMode="numeric"
        aria-label={fields.amount}
        value={draft.amount}
        onInput={({ currentTarget }) => onChange({ amount: currentTarget.value })}
      />
      <select
        aria-label={fields.unit}
        value={draft.unit}
        onChange={({ currentTarget }) => onChange({ unit: currentTarget.value as Unit })}
      >
        {offered.map((unit) => (
          <option key={unit} value={unit}>
            {fields.units[unit]}
          </option>
        ))}
      </select>
    </>
  );
}

function ModeField({ draft, onChange }: FieldProps) {
  const { fields } = text.value.rules;
  return (
    <select
      aria-label={fields.mode}
      value={draft.mode}
      onChange={({ currentTarget }) => onChange({ mode: currentTarget.value as Draft["mode"] })}
    >
      <option value="governance">{fields.modes.governance}</option>
      <option value="compliance">{fields.modes.compliance}</option>
    </select>
  );
}
