/** The panel with all settings of one folder. Each row shows what applies and where it comes from, and opens a form. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { removalOf, ruleFor } from "../../client/display/folder-rules.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import { publicPartOf } from "../../client/display/public-parts.ts";
import type { RulesOverview } from "../../client/operations/rules.ts";
import type { RulesSummary } from "../../client/wire/rules.ts";
import { useQuery } from "../components/async-hooks.ts";
import { CloseAction, Dialog } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { PublishForm } from "../files/actions/publish-dialog.tsx";
import { list, period } from "../format.ts";
import { may } from "../state/access/own-key.ts";
import { maxReplicas } from "../state/cluster.ts";
import { publicFolders } from "../state/files/public-folders.ts";
import { type ConfiguredBucket, readBucket, readSummary } from "../state/rules/folder-details.ts";
import { readSettings, rules } from "../state/rules/rules.ts";
import {
  effectiveRules,
  exceptionsIn,
  isLockable,
  isOff,
  ownKinds,
  type SettingKind,
} from "../state/rules/settings.ts";
import { client, owner } from "../state/session.ts";
import { text } from "../text/text.ts";
import { KeysRow, PolicyRow, QuotaRow } from "./bucket-settings.tsx";
import { ChangeForm } from "./change-form.tsx";
import { describePublic, describeSource, folderName, publicSourceOf } from "./describe.ts";
import { FilteredRules } from "./filtered-rules.tsx";
import { isInVersionsRow, LifecycleRow } from "./lifecycle-row.tsx";
import { SettingEditor } from "./setting-editor.tsx";
import { type Disclosure, Row } from "./setting-row.tsx";
import { SubscriptionsRow } from "./subscriptions-row.tsx";
import { describeSetting } from "./summaries.ts";
import { UploadsForm } from "./uploads-form.tsx";
import { type BucketHistory, VersioningSwitch, VersionsForm } from "./versions-forms.tsx";

const maxExceptionsShown = 3;

interface SettingsProps {
  /** Empty for all files. It ends with `/`, unless it is the prefix of an S3 lifecycle rule. */
  readonly folder: string;
  /** The setting whose form is open at first. */
  readonly initial?: SettingKind;
  readonly onClose: () => void;
}

export function SettingsDialog({ folder, initial, onClose }: SettingsProps) {
  const { data: remotes, error } = useQuery(owner.value ?? "", async (signal) => {
    await readSettings([folder], signal);
    // A node that reports no `canChange` is from before remotes.
    return await client.peek()?.rules.remotes({ signal });
  });
  // One setting can change what another row says, so all rows are read again after each form.
  const [closedForms, setClosedForms] = useState(0);
  const details = useQuery(`${owner.value} ${closedForms}`, async (signal) => {
    const [summary, bucket] = await Promise.all([readSummary(folder, signal), readBucket(folder, signal)]);
    return { summary, bucket };
  });
  const isLoaded = remotes !== undefined && details.key !== undefined;
  const { rules: strings, loading } = text.value;
  return (
    <Dialog title={strings.settingsOf(folderName(folder))} onClose={onClose}>
      <div class="settings">
        <ErrorMessage error={error ?? details.error} />
        {!isLoaded && error === undefined && <p role="status">{loading}</p>}
        {isLoaded && rules.value !== undefined && (
          <Settings
            all={rules.value}
            folder={folder}
            remotes={remotes}
            initial={initial}
            summary={details.data?.summary}
            bucket={details.data?.bucket}
            onFormClosed={() => setClosedForms((count) => count + 1)}
          />
        )}
        <CloseAction onClose={onClose} />
      </div>
    </Dialog>
  );
}

interface PanelProps {
  readonly all: RulesOverview;
  readonly folder: string;
  readonly remotes: readonly string[];
  readonly initial: SettingKind | undefined;
  readonly summary: RulesSummary | undefined;
  readonly bucket: ConfiguredBucket | undefined;
  readonly onFormClosed: () => void;
}

function Settings({ all, folder, remotes, initial, summary, bucket, onFormClosed }: PanelProps) {
  const { folders } = all;
  const canChange = all.canChange && may("configure", folder);
  const [open, setOpen] = useState<string | undefined>(canChange === false ? undefined : initial);
  const strings = text.value.rules;
  const effective = effectiveRules(folders, folder);
  // A row does not move while the panel is open, because it would lose the focus.
  const [inUse] = useState(() => rareRowsInUse(all, folder, bucket));
  const resettable = ownKinds(folders, folder).filter((kind) => kind !== "encryption");
  const intro = useRef<HTMLParagraphElement>(null);
  // A reset removes its own row, which had the focus.
  useLayoutEffect(() => {
    if (document.activeElement === document.body) intro.current?.focus();
  }, [resettable.length]);
  const disclosure = (id: string): Disclosure => ({
    isOpen: open === id,
    onToggle: (isOpen) => {
      setOpen(isOpen ? id : undefined);
      if (!isOpen) onFormClosed();
    },
  });
  const rule = (kind: SettingKind, footer?: ComponentChildren) => (
    <RuleRow key={kind} {...{ all, folder, kind, remotes, summary, bucket, canChange, footer }} {...disclosure(kind)} />
  );
  const history = historyOf(bucket, summary);
  const rare: Readonly<Record<RareRow, ComponentChildren>> = {
    lifecycle: <LifecycleRow key="lifecycle" bucket={bucket} {...disclosure("lifecycle")} />,
    events: <SubscriptionsRow key="events" bucket={bucket} {...disclosure("events")} />,
    lock: (inUse.lock || isLockable(folder)) && rule("lock"),
    encryption: rule("encryption"),
    later: (inUse.later || remotes.length > 0 || maxReplicas.value > 1) && rule("later"),
    remote: (inUse.remote || remotes.length > 0) && rule("remote"),
  };
  return (
    <>
      <p ref={intro} tabIndex={-1} class={canChange === false ? "read-only" : "dim"}>
        {canChange === false ? strings.readOnly : strings.scope}
      </p>
      {rule(
        "keepVersionsDays",
        history && (
          <VersioningSwitch
            bucket={history}
            canChange={canChange === true && effective.lock === undefined}
            {...disclosure("versioning")}
          />
        ),
      )}
      {rule("deleteAfterDays")}
      {rule("endUploadsAfterDays")}
      {rule("replicas")}
      <QuotaRow bucket={bucket} {...disclosure("quota")} />
      <Row
        title={strings.publicAccess}
        value={describePublic(folder)}
        notes={publicNotes(folder)}
        action={canChange === false || !folder.endsWith("/") ? undefined : strings.change}
        {...disclosure("public")}
      >
        {(close) => <PublishForm folder={folder} onClose={close} />}
      </Row>
      {rareRows.map((row) => inUse[row] && rare[row])}
      <details>
        <summary>{strings.config.more}</summary>
        {rareRows.map((row) => !inUse[row] && rare[row])}
        <PolicyRow bucket={bucket} {...disclosure("policy")} />
        <KeysRow bucket={bucket} {...disclosure("keys")} />
        {canChange !== false && resettable.length > 0 && (
          <Row
            title={strings.ownRules}
            value={list(resettable.map((kind) => strings.kinds[kind].title))}
            notes={[]}
            action={strings.reset}
            {...disclosure("reset")}
          >
            {(close) => (
              <ChangeForm folders={folders} edit={removalOf(folders, folder, resettable)} onClose={close}>
                <p class="dim">{strings.resetHelp}</p>
              </ChangeForm>
            )}
          </Row>
        )}
      </details>
      {summary === undefined && <FilteredRules folders={folders} folder={folder} />}
    </>
  );
}

/** These rows are folded away unless they are in use. */
const rareRows = ["lifecycle", "events", "lock", "encryption", "later", "remote"] as const;
type RareRow = (typeof rareRows)[number];

function rareRowsInUse(
  all: RulesOverview,
  folder: string,
  bucket: ConfiguredBucket | undefined,
): Record<RareRow, boolean> {
  const effective = effectiveRules(all.folders, folder);
  const isSet = (kind: SettingKind) => !isOff(effective[kind]) || exceptionsIn(all.folders, folder, kind).length > 0;
  return {
    lifecycle: bucket?.lifecycle?.rules.some((rule) => !isInVersionsRow(bucket, rule)) === true,
    // Whoever has just added a webhook looks for this row next.
    events: Boolean(bucket?.events?.subscriptions.length || bucket?.events?.webhooks.length),
    lock: isSet("lock"),
    encryption: isSet("encryption") || all.defaultEncryption !== undefined,
    later: isSet("later"),
    // A rule of "none" takes the folder out of the backup.
    remote: isSet("remote") || effective.remote !== undefined,
  };
}

function historyOf(bucket: ConfiguredBucket | undefined, summary: RulesSummary | undefined): BucketHistory | undefined {
  if (bucket?.versioning === undefined || summary === undefined) return undefined;
  return { name: bucket.name, status: bucket.versioning.status, history: summary.history };
}

interface RuleRowProps extends Disclosure, Pick<PanelProps, "all" | "folder" | "remotes" | "summary" | "bucket"> {
  readonly kind: SettingKind;
  readonly canChange: boolean | undefined;
  readonly footer: ComponentChildren;
}

function RuleRow({ all: { folders }, folder, kind, remotes, summary, bucket, canChange, ...row }: RuleRowProps) {
  const strings = text.value.rules;
  const { value, earlier } = describeSetting(effectiveRules(folders, folder), kind, summary);
  const source = ruleFor(folders, folder, kind)?.folder;
  const versions = kind === "keepVersionsDays" ? historyOf(bucket, summary) : undefined;
  const history = kind === "keepVersionsDays" ? folders.find((each) => each.folder === folder) : undefined;
  const obstacle = obstacleTo(kind, folder, remotes);
  return (
    <Row
      {...row}
      title={strings.kinds[kind].title}
      value={value}
      notes={[
        describeInherited(folder, source),
        history?.trashDays && bucket?.usage?.trash.files !== 0 ? strings.trash(period(history.trashDays)) : undefined,
        history?.s3VersionsDays ? strings.config.summary.suspended(period(history.s3VersionsDays)) : undefined,
        describeExceptions(exceptionsIn(folders, folder, kind), folder),
        obstacle,
      ]}
      entries={abridged(earlier).map((line) => <li key={line}>{line}</li>)}
      action={canChange === false || obstacle !== undefined ? undefined : strings.change}
    >
      {(close) => {
        if (versions !== undefined) return <VersionsForm bucket={versions} folders={folders} onClose={close} />;
        if (kind === "endUploadsAfterDays" && bucket !== undefined && summary !== undefined)
          return <UploadsForm bucket={bucket} uploads={summary.uploads} onClose={close} />;
        return <SettingEditor {...{ folders, folder, kind, remotes, summary }} onClose={close} />;
      }}
    </Row>
  );
}

function describeInherited(folder: string, source: string | undefined): string | undefined {
  return source === undefined || source === folder ? undefined : describeSource(folder, source);
}

function obstacleTo(kind: SettingKind, folder: string, remotes: readonly string[]): string | undefined {
  const { noRemotes, lockTopLevel } = text.value.rules;
  if (kind === "remote" && remotes.length === 0) return noRemotes;
  return kind === "lock" && !isLockable(folder) ? lockTopLevel : undefined;
}

function abridged(lines: readonly string[]): readonly string[] {
  const omitted = lines.length - maxExceptionsShown;
  return omitted > 0 ? [...lines.slice(0, maxExceptionsShown), text.value.rules.others(omitted)] : lines;
}

function describeExceptions(inner: readonly string[], folder: string): string | undefined {
  if (inner.length === 0) return undefined;
  return text.value.rules.except(list(abridged(inner.map((name) => escapeUnprintable(name.slice(folder.length))))));
}

function publicNotes(folder: string): readonly (string | undefined)[] {
  const published = (publicFolders.value ?? []).filter((each) => publicPartOf(each, folder) !== undefined);
  const inner = published.map((each) => each.folder).filter((name) => !folder.startsWith(name));
  return [describeInherited(folder, publicSourceOf(folder)), describeExceptions(inner, folder)];
}
