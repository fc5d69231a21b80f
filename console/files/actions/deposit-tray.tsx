/**
 * The panel that shows the progress of this tab's deposits (uploads). It lets the user cancel or retry a deposit, and
 * resolve name conflicts.
 */

import { signal } from "@preact/signals";
import { Fragment } from "preact";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { DepositoProblem } from "../../../client/index.ts";
import { Button } from "../../components/button.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { percent } from "../../format.ts";
import { may } from "../../state/access/own-key.ts";
import { exceedsLimit } from "../../state/guest/link.ts";
import { canStop, type Deposit, type DepositStage } from "../../state/transfers/deposit-stage.ts";
import { deposits, dismissFinished, finished, retry, stop } from "../../state/transfers/deposits.ts";
import type { Text } from "../../text/en.ts";
import { text } from "../../text/text.ts";
import { ConfirmReplace, replaceOrAsk } from "./confirm-replace.tsx";
import { ConfirmUpload } from "./confirm-upload.tsx";

/** There may be thousands of deposits. Those that need a decision are listed first. */
const maxShown = 50;
/** The other rows change with every batch, and laying them out takes time from the upload. */
const maxOthersShown = 10;
const stageOrder: readonly DepositStage["type"][] = [
  "exists",
  "failed",
  "cut-off",
  "comparing",
  "sending",
  "batched",
  "settling",
  "replicating",
  "waiting",
  "done",
  "kept",
  "stopped",
];

const listId = "deposit-lines";
/** In a shorter window, such as a zoomed one, the list starts collapsed because it would cover the page. */
const minExpandedHeightPx = 500;
/** The user's explicit choice. While it is undefined, the list collapses and expands automatically. */
const isCollapsedByUser = signal<boolean | undefined>(undefined);

interface TrayProps {
  /** Set if the list is part of a folder's page. It then stays open, and shows names relative to this folder. */
  readonly pageFolder?: string | undefined;
}

export function DepositTray({ pageFolder }: TrayProps) {
  return (
    <>
      <DepositList pageFolder={pageFolder} />
      <ConfirmUpload />
      <ConfirmReplace />
    </>
  );
}

function DepositList({ pageFolder }: TrayProps) {
  const all = deposits.value;
  const { deposits: strings } = text.value;
  if (all.length === 0) return null;
  const finishedCount = finished.value.length;
  const conflicts = all.filter(({ stage }) => stage.type === "exists");
  const replaceable = conflicts.filter(({ name }) => may("put", name));
  const failures = all.filter(({ stage }) => stage.type === "failed");
  const undecided = conflicts.length + failures.length;
  const stoppable = all.filter(canStop);
  const shown = all
    .toSorted((one, other) => stageOrder.indexOf(one.stage.type) - stageOrder.indexOf(other.stage.type))
    .slice(0, Math.min(undecided + maxOthersShown, maxShown));
  const isInTheWay = pageFolder === undefined && (finishedCount === all.length || innerHeight < minExpandedHeightPx);
  const isCollapsed = isCollapsedByUser.value ?? isInTheWay;
  return (
    <section class="tray deposits" aria-labelledby="deposits-title">
      <header>
        <h2 id="deposits-title">
          <span role="status">
            {finishedCount === all.length ? summarize(all, text.value) : strings.progress(finishedCount, all.length)}
          </span>{" "}
          {undecided > 0 && <em>{strings.undecided(undecided)}</em>}
        </h2>
        {replaceable.length > 1 && (
          <Button class="quiet" onClick={() => void replaceOrAsk(replaceable)}>
            {strings.replaceAll(replaceable.length)}
          </Button>
        )}
        {conflicts.length > 1 && (
          <Button class="quiet" onClick={() => stop(conflicts)}>
            {strings.skipAll(conflicts.length)}
          </Button>
        )}
        {failures.length > 1 && (
          <Button class="quiet" onClick={() => retry(failures)}>
            {strings.retryAll}
          </Button>
        )}
        {stoppable.length > 1 && (
          <Button class="quiet" onClick={() => stop(stoppable)}>
            {strings.stopAll}
          </Button>
        )}
        {finishedCount > 0 && (
          <Button class="quiet" onClick={dismissFinished}>
            {strings.dismiss}
          </Button>
        )}
        <Button
          class="quiet"
          aria-expanded={!isCollapsed}
          aria-controls={listId}
          onClick={() => {
            isCollapsedByUser.value = !isCollapsed;
          }}
        >
          {isCollapsed ? strings.expand : strings.collapse}
        </Button>
      </header>
      <progress max={all.length} value={finishedCount} aria-labelledby="deposits-title" />
      {/* `tabIndex` lets keyboard users scroll the list. */}
      <ul id={listId} aria-labelledby="deposits-title" tabIndex={0} hidden={isCollapsed}>
        {[...Map.groupBy(shown, problemOf)].map(([problem, group]) => (
          <Fragment key={problem}>
            <Problem deposit={group[0]} />
            {group.map((deposit) => (
              <DepositRow key={deposit.id} deposit={deposit} folder={pageFolder ?? ""} />
            ))}
          </Fragment>
        ))}
        {all.length > shown.length && <li class="dim">{strings.others(all.length - shown.length)}</li>}
      </ul>
    </section>
  );
}

/** Summarizes the outcomes of finished deposits, omitting counts of zero. */
function summarize(ended: readonly Deposit[], { deposits: strings, actions }: Text): string {
  const all = ended.filter(({ name }) => !name.endsWith("/"));
  const folders = ended.filter(({ name, stage }) => name.endsWith("/") && stage.type !== "stopped").length;
  const kept = all.filter(({ stage }) => stage.type === "kept").length;
  const stopped = ended.filter(({ stage }) => stage.type === "stopped").length;
  const done = all.filter(({ stage }) => stage.type !== "stopped").length - kept;
  const parts = [
    ...(done > 0 ? [strings.allDone(done)] : []),
    ...(folders > 0 ? [actions.emptyFolders(folders)] : []),
    ...(kept > 0 ? [strings.allKept(kept)] : []),
    ...(stopped > 0 ? [strings.allStopped(stopped)] : []),
  ];
  return parts.join(", ");
}

/** Files that failed for the same reason are listed together, below one message. */
function problemOf({ stage }: Deposit): string {
  if (stage.type !== "failed") return stage.type === "exists" ? "exists" : "none"; // conflicts stay first
  const { error } = stage;
  if (isUnreadable(error)) return "unreadable";
  return error instanceof DepositoProblem ? `${error.title}: ${error.detail}` : String(error);
}

function Problem({ deposit }: { readonly deposit: Deposit | undefined }) {
  if (deposit?.stage.type !== "failed") return null;
  const { error } = deposit.stage;
  let message: string | undefined;
  if (isUnreadable(error)) message = text.value.actions.unreadable;
  else if (error instanceof DepositoProblem && error.slug === "not-enough-space" && exceedsLimit(deposit.file.size))
    message = text.value.guest.overLimit;
  return (
    <li>
      <ErrorMessage error={error} message={message} />
    </li>
  );
}

function isUnreadable(error: unknown): boolean {
  return error instanceof DOMException && ["NotFoundError", "NotReadableError"].includes(error.name);
}

function DepositRow({ deposit, folder }: { readonly deposit: Deposit; readonly folder: string }) {
  const { name, stage, file } = deposit;
  const displayName = escapeUnprintable(name.startsWith(folder) ? name.slice(folder.length) : name);
  const { deposits: strings } = text.value;
  const isInFlight = canStop(deposit) && stage.type !== "exists" && stage.type !== "failed";
  return (
    <li class={stage.type}>
      <span class="deposit-name">{displayName}</span>
      <span class="deposit-stage">{describeStage(stage, file.size, text.value)}</span>
      {stage.type === "sending" && <progress max={file.size || 1} value={stage.sentBytes} aria-label={displayName} />}
      {stage.type === "exists" && (
        <>
          {may("put", name) && (
            <RowButton label={strings.replace} displayName={displayName} onClick={() => void replaceOrAsk([deposit])} />
          )}
          <RowButton label={strings.skip} displayName={displayName} onClick={() => stop([deposit])} />
        </>
      )}
      {stage.type === "failed" && (
        <>
          <RowButton label={strings.retry} displayName={displayName} onClick={() => retry([deposit])} />
          <RowButton label={strings.giveUp} displayName={displayName} onClick={() => stop([deposit])} />
        </>
      )}
      {isInFlight && <RowButton label={strings.stop} displayName={displayName} onClick={() => stop([deposit])} />}
    </li>
  );
}

interface RowButtonProps {
  readonly label: string;
  readonly displayName: string;
  readonly onClick: () => void;
}

/** A button whose accessible name includes the file name, for screen readers. */
function RowButton({ label, displayName, onClick }: RowButtonProps) {
  return (
    <Button class="quiet" aria-label={`${label}: ${displayName}`} onClick={onClick}>
      {label}
    </Button>
  );
}

function describeStage(stage: DepositStage, sizeBytes: number, { deposits: strings, actions }: Text): string {
  switch (stage.type) {
    case "waiting":
      return strings.waiting;
    case "sending": {
      const percentSent = percent(stage.sentBytes / (sizeBytes || 1));
      if (stage.retryError === undefined) return strings.sending(percentSent, stage.bytesPerSecond);
      return strings.interrupted(
        percentSent,
        stage.retryError instanceof DepositoProblem ? text.value.problems.notYet : strings.noResponse,
      );
    }
    case "batched":
      return actions.batched;
    case "cut-off":
      return strings.cutOff;
    case "comparing":
      return strings.comparing;
    case "settling":
      return strings.settling;
    case "replicating":
      return strings.replicating(stage.present, stage.wanted);
    case "done":
      return stage.outcome === "unchanged" ? strings.unchanged : strings.done;
    case "exists":
      return stage.isNewer ? strings.existsNewer : strings.exists;
    case "kept":
      return strings.kept;
    case "failed":
      return "";
    case "stopped":
      return strings.stopped;
  }
}
