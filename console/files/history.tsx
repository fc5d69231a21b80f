import type { FileRecordJson, FileVersion, HistoryEvent } from "../../client/index.ts";
import { plainText } from "../../client/unseen-marks.ts";
import { bytes } from "../format.ts";
import { useAnswer, useAttempt } from "../parts/asking.ts";
import { ProblemNote } from "../parts/problem-note.tsx";
import { Time } from "../parts/time.tsx";
import { firstOf } from "../state/first-of.ts";
import { noteChange } from "../state/listing.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";

const mostShown = 20;

/** What a file was before, with the moves and deletions of its name, as far as its folder keeps it. */
export function History({ record: { name, version } }: { readonly record: FileRecordJson }) {
  const { isBusy, error, attempt } = useAttempt();
  const { answer: former = [] } = useAnswer(`${version}`, async (signal) => {
    const known = client.peek()?.versions.entries(name, { signal });
    const all = known === undefined ? [] : await firstOf(known, mostShown);
    // A version that was restored under this name is listed at its later place, or is the file itself.
    return all.filter((each) => ("type" in each ? each.to !== name : each.ended !== null));
  });
  const { history: words } = text.value;
  if (former.length === 0) return null;
  const bringBack = async (wanted: number) => {
    const record = await client.peek()?.versions.revert(name, wanted);
    if (record !== undefined) noteChange(name, record);
  };
  return (
    <section>
      <h3>{words.title}</h3>
      <ProblemNote error={error} />
      <ul class="history">
        {former.map((each) => (
          <li key={`${"type" in each ? each.type : ""}${each.version}`}>
            <Entry entry={each} />
            {!("type" in each && each.type === "deleted") && (
              <button
                type="button"
                class="button quiet"
                disabled={isBusy}
                onClick={() => void attempt(() => bringBack(each.version))}
              >
                {words.bringBack}
              </button>
            )}
          </li>
        ))}
      </ul>
    </section>
  );
}

function Entry({ entry }: { readonly entry: FileVersion | HistoryEvent }) {
  const { history: words } = text.value;
  const what = ({ type, to }: HistoryEvent) => (type === "deleted" ? words.deleted : words.moved(to && plainText(to)));
  return (
    <>
      <Time at={"type" in entry ? entry.at : entry.since} />
      <span>{"type" in entry ? what(entry) : bytes(entry.size)}</span>
    </>
  );
}
