/** Chooses the time at which time travel shows a folder. */

import { Button } from "../components/button.tsx";
import { readBeforeLastChange } from "../state/history/last-change.ts";
import { localTimeValue } from "../state/history/past.ts";
import { navigate, pastLink, route } from "../state/route.ts";
import { client } from "../state/session.ts";
import { text } from "../text/text.ts";

const hourMs = 3_600_000;
const ages = [
  ["hour", hourMs],
  ["day", 24 * hourMs],
  ["week", 7 * 24 * hourMs],
] as const;

/** Opens time travel for a folder, just before its last change. If that is not known, it goes one hour back. */
export async function startTimeTravel(folder: string): Promise<void> {
  const [api, origin] = [client.peek(), route.peek()];
  // The page reports the errors of its own requests.
  const timeMs = api && (await readBeforeLastChange(api, folder).catch(() => undefined));
  if (route.peek() === origin) navigate(pastLink(timeMs ?? Date.now() - hourMs, folder));
}

export function TimePicker({ timeMs, folder }: { readonly timeMs: number; readonly folder: string }) {
  const { past: strings } = text.value;
  const submit = (event: SubmitEvent & { readonly currentTarget: HTMLFormElement }) => {
    event.preventDefault();
    // A time without a zone is read in the browser's.
    const chosenMs = new Date(event.currentTarget.querySelector("input")?.value ?? "").getTime();
    if (!Number.isNaN(chosenMs)) navigate(pastLink(chosenMs, folder));
  };
  return (
    <form class="time-picker" onSubmit={submit}>
      <label>
        {strings.asOf}
        <input
          key={timeMs}
          type="datetime-local"
          step={1}
          min="1970-01-02T00:00:00"
          max="9999-12-30T00:00:00"
          required
          defaultValue={localTimeValue(timeMs)}
        />
      </label>
      <Button type="submit">{strings.go}</Button>
      <span>
        {ages.map(([age, ms]) => (
          <Button key={age} class="quiet" onClick={() => navigate(pastLink(Date.now() - ms, folder))}>
            {strings.ages[age]}
          </Button>
        ))}
      </span>
    </form>
  );
}
