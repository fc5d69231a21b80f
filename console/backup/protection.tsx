/** Tells an operator whether the backup is protected, and which changes wait. The cluster status does not say that. */

import type { OperatorClient } from "../../client/index.ts";
import { InlineCommand } from "../components/inline-command.tsx";
import { usePolled } from "../components/use-polled.ts";
import { dateTime, period } from "../format.ts";
import { text } from "../text/text.ts";

export function Protection({ api, name }: { readonly api: OperatorClient; readonly name: string }) {
  const { data: remotes } = usePolled((signal) => api.remotes.list({ signal }));
  const remote = remotes?.find((each) => each.name === name);
  if (remote === undefined) return null;
  const strings = text.value.protection;
  const command = <InlineCommand command={`deposito remote set ${name} --protect`} />;
  if (remote.protection === undefined)
    return (
      <p class="backup-line dim">
        {strings.off} {command}
      </p>
    );
  const { historySeconds, shortensAt, endsAt } = remote.protection;
  return (
    <>
      <p class="backup-line dim">{strings.on(period(historySeconds / 86_400))}</p>
      {(shortensAt ?? endsAt) !== undefined && (
        <p class="backup-line backup-lacking">
          {shortensAt && strings.shortens(dateTime(shortensAt))} {endsAt && strings.ends(dateTime(endsAt))}{" "}
          {strings.toCancel} {command}
        </p>
      )}
    </>
  );
}
