/**
 * The version history in the file details panel: the noncurrent versions, moves and deletions that the folder retains
 * for this name and for the file's earlier names, with buttons to view and restore them.
 */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import type { FileVersion, HistoryEvent } from "../../../client/index.ts";
import { useAction, useQuery } from "../../components/async-hooks.ts";
import { Author } from "../../components/author.tsx";
import { Button } from "../../components/button.tsx";
import { Confirm } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { Time } from "../../components/time.tsx";
import { bytes, dateTime } from "../../format.ts";
import { may, mayReadVersions } from "../../state/access/own-key.ts";
import { applyChange } from "../../state/files/listing.ts";
import { warningsOf } from "../../state/files/move.ts";
import { readSettings } from "../../state/rules/rules.ts";
import { client } from "../../state/session.ts";
import { take } from "../../state/take.ts";
import { text } from "../../text/text.ts";
import { VersionViewer } from "./version-viewer.tsx";

type Entry = FileVersion | HistoryEvent;

const entriesPerStep = 20;

/** When the entry's version became current. */
const sinceOf = (entry: Entry) => ("type" in entry ? (entry.since ?? entry.at) : entry.since);

interface VersionHistoryProps {
  readonly name: string;
  /** The current version. Undefined if the file was deleted or moved. */
  readonly version: number | undefined;
}

export function VersionHistory({ name, version }: VersionHistoryProps) {
  const { isBusy, error, run } = useAction();
  const [limit, setLimit] = useState(entriesPerStep);
  const [viewed, setViewed] = useState<Entry>();
  const [asked, setAsked] = useState<Entry>();
  const { data: all = [] } = useQuery(`${version} ${limit}`, async (signal) => {
    const entries = client.peek()?.versions.entries(name, { followMoves: true, signal });
    return entries === undefined || !mayReadVersions(name) ? [] : await take(entries, limit + 1);
  });
  // Skip versions that were restored under the same name: each is listed at its later position, or is the current file.
  const versions = all
    .slice(0, limit)
    .filter((entry) => ("type" in entry ? entry.to !== entry.name : entry.ended !== null));
  const { history: strings, versions: labels, file } = text.value;
  if (versions.length === 0) return null;
  const mayRestore = may(version === undefined ? "add" : "put", name);
  const restore = async (wanted: Entry) => {
    const record = await client.peek()?.versions.revert(name, wanted.version, { from: wanted.name });
    if (record !== undefined) applyChange(name, record);
  };
  // A version from another name may have been private.
  const restoreOrAsk = (wanted: Entry) =>
    run(async () => {
      if (wanted.name !== name) await readSettings([wanted.name, name]);
      const warnings = warningsOf(new Map([[wanted.name, name]]));
      if (warnings.includes("becomesPublic")) setAsked(wanted);
      else await restore(wanted);
    });
  const restoreViewed = (entry: Entry) => {
    setViewed(undefined);
    void restoreOrAsk(entry);
  };
  return (
    <section>
      <h3>{strings.title}</h3>
      <ErrorMessage error={error} />
      <ul class="history">
        {versions.map((entry) => (
          <li key={`${"type" in entry ? entry.type : ""}${entry.version} ${entry.name}`}>
            <HistoryEntry entry={entry} name={name} />
            {may("get", name) && !("type" in entry && entry.type === "deleted") && (
              <>
                <Button
                  class="quiet"
                  aria-label={labels.view(dateTime(sinceOf(entry)))}
                  onClick={() => setViewed(entry)}
                >
                  {file.view}
                </Button>
                {mayRestore && (
                  <Button class="quiet" disabled={isBusy} onClick={() => void restoreOrAsk(entry)}>
                    {strings.restore}
                  </Button>
                )}
              </>
            )}
          </li>
        ))}
      </ul>
      {all.length > limit && (
        <Button class="quiet" onClick={() => setLimit(2 * limit)}>
          {labels.older}
        </Button>
      )}
      {viewed !== undefined && (
        <VersionViewer
          entry={{ name: viewed.name, version: viewed.version, since: sinceOf(viewed) }}
          content={"type" in viewed ? undefined : viewed}
          onClose={() => setViewed(undefined)}
          onRestore={mayRestore ? () => restoreViewed(viewed) : undefined}
        />
      )}
      {asked !== undefined && (
        <Confirm
          title={strings.restore}
          detail={strings.becomesPublic(escapeUnprintable(asked.name))}
          action={strings.restore}
          onClose={() => setAsked(undefined)}
          onConfirm={() => restore(asked)}
        />
      )}
    </section>
  );
}

function HistoryEntry({ entry, name }: { readonly entry: Entry; readonly name: string }) {
  const { history: strings } = text.value;
  const describe = ({ type, name: from, to }: HistoryEvent) => {
    if (type === "deleted") return strings.deleted;
    return from === name ? strings.moved(to && escapeUnprintable(to)) : strings.movedFrom(escapeUnprintable(from));
  };
  const author = "type" in entry ? entry.by : entry.author;
  return (
    <>
      <Time at={"type" in entry ? entry.at : entry.since} />
      <span>
        {"type" in entry ? describe(entry) : bytes(entry.size)}
        {author !== undefined && <Author author={author} />}
      </span>
    </>
  );
}
