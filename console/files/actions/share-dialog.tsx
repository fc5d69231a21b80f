/**
 * The Share dialog. It creates a presigned link with which anyone can download a file, and shows when the link expires.
 * It can also end all of the user's links.
 */

import { useState } from "preact/hooks";
import { escapeUnprintable } from "../../../client/display/invisible-characters.ts";
import { linkExpiryMs } from "../../../client/operations/share-link.ts";
import { useQuery } from "../../components/async-hooks.ts";
import { Button } from "../../components/button.tsx";
import { CopyButton } from "../../components/copy-button.tsx";
import { Confirm, Dialog } from "../../components/dialog.tsx";
import { ErrorMessage } from "../../components/error-message.tsx";
import { Field, Select } from "../../components/form-fields.tsx";
import { dateTime } from "../../format.ts";
import { client } from "../../state/session.ts";
import { text } from "../../text/text.ts";

const hourSeconds = 3600;
const durations = { hour: hourSeconds, day: 24 * hourSeconds, week: 7 * 24 * hourSeconds };
type Duration = keyof typeof durations;

export function ShareDialog({ name, onClose }: { readonly name: string; readonly onClose: () => void }) {
  const [duration, setDuration] = useState<Duration>("week");
  const [isEnding, setEnding] = useState(false);
  const { data, error } = useQuery(duration, async (signal) => {
    const url = await client.peek()?.share(name, { seconds: durations[duration], atPublicAddress: true, signal });
    return url === undefined ? undefined : { url, expiresAt: linkExpiryMs(url) };
  });
  const { share: strings, close } = text.value;
  if (isEnding)
    return (
      <Confirm
        title={strings.endTitle}
        detail={strings.endDetail}
        action={strings.endAll}
        isDestructive
        onClose={onClose}
        onConfirm={async () => await client.peek()?.endLinks()}
      />
    );
  return (
    <Dialog title={strings.title(escapeUnprintable(name.slice(name.lastIndexOf("/") + 1)))} onClose={onClose}>
      <div class="fields">
        <Select
          label={strings.validFor}
          options={Object.keys(durations).map((option) => [option, strings.durations[option as Duration]])}
          value={duration}
          onChange={({ currentTarget }) => setDuration(currentTarget.value as Duration)}
        />
        <ErrorMessage error={error} />
        {data !== undefined && error === undefined && (
          <>
            <Field
              label={strings.address}
              class="mono"
              readOnly
              value={data.url}
              onFocus={({ currentTarget }) => currentTarget.select()}
            />
            <p>{strings.until(dateTime(data.expiresAt))}</p>
          </>
        )}
        <div class="dialog-actions">
          <Button onClick={() => setEnding(true)}>{strings.endAll}</Button>
          <Button onClick={onClose}>{close}</Button>
          {data !== undefined && <CopyButton value={data.url} label={strings.address} isPrimary />}
        </div>
      </div>
    </Dialog>
  );
}
