/** The dialogs *Share* and *Request files* of a folder. They make a link, show it once, and list the folder's links. */

import { useId, useState } from "preact/hooks";
import { defaultLinkLimitBytes, defaultLinkSeconds } from "../../client/base/folder-links.ts";
import { isOnThisMachine } from "../../client/base/this-machine.ts";
import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { FolderLinkJson } from "../../client/index.ts";
import { maxPersonDays } from "../access/create-key-dialog.tsx";
import { QuotaInputs } from "../access/quota-dialog.tsx";
import { ShownOnce } from "../access/shown-once.tsx";
import { useAction } from "../components/async-hooks.ts";
import { Dialog, FormActions } from "../components/dialog.tsx";
import { ErrorMessage } from "../components/error-message.tsx";
import { Select } from "../components/form-fields.tsx";
import { dateTime } from "../format.ts";
import { parseQuota, quotaFields } from "../state/access/quota.ts";
import { baseNameOf } from "../state/files/names.ts";
import { account, client } from "../state/session.ts";
import { text } from "../text/text.ts";
import { LinkList } from "./link-list.tsx";

const daySeconds = 86_400;

interface LinkDialogProps {
  readonly folder: string;
  readonly kind: FolderLinkJson["kind"];
  readonly onClose: () => void;
}

export function LinkDialog({ folder, kind, onClose }: LinkDialogProps) {
  const { folderLinks: strings, share } = text.value;
  const [days, setDays] = useState(defaultLinkSeconds / daySeconds);
  const [limit, setLimit] = useState(quotaFields(defaultLinkLimitBytes));
  const [created, setCreated] = useState<{ readonly url: string; readonly expiresAt: string }>();
  const { isBusy, error, submit } = useAction();
  const problemId = useId();
  const api = client.value;
  if (api === undefined) return null;
  const title = strings[kind].title(escapeUnprintable(baseNameOf(folder)));
  if (created !== undefined)
    return (
      <ShownOnce
        title={title}
        detail={`${strings[kind].until(dateTime(created.expiresAt))} ${strings.shownOnce}`}
        values={[[share.address, created.url]]}
        onClose={onClose}
      >
        {isOnThisMachine(created.url) && <p class="dim">{strings.onlyThisMachine}</p>}
      </ShownOnce>
    );
  const isPerson = account.value?.displayName !== undefined;
  const limitBytes = kind === "upload" ? (parseQuota(limit) ?? undefined) : undefined;
  const isReady = kind === "view" || limitBytes !== undefined;
  const create = async () =>
    setCreated(await api.folderLinks.create({ folder, kind, expiresInSeconds: days * daySeconds, limitBytes }));
  return (
    <Dialog title={title} isBusy={isBusy} onClose={onClose}>
      <form class="fields" onSubmit={submit(create)}>
        <p>{strings[kind].detail}</p>
        <Select
          label={share.validFor}
          options={Object.entries(strings.durations).filter(([value]) => !isPerson || Number(value) <= maxPersonDays)}
          value={days}
          onChange={({ currentTarget }) => setDays(Number(currentTarget.value))}
        />
        {kind === "upload" && (
          <QuotaInputs
            requiredAs={strings.limit}
            fields={limit}
            describedBy={isReady ? undefined : problemId}
            onChange={setLimit}
          />
        )}
        {!isReady && (
          <p id={problemId} class="problem" role="alert">
            {strings.invalidLimit}
          </p>
        )}
        <ErrorMessage error={error} />
        <FormActions action={strings.create} isBusy={isBusy} isReady={isReady} onClose={onClose} />
      </form>
      <LinkList client={api} folder={folder} />
    </Dialog>
  );
}
