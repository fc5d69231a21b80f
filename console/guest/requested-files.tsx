/** What the guest of a link that receives files sees: the drop zone, a field for a name, and the link's limits. */

import { useEffect } from "preact/hooks";
import type { OwnLinkJson } from "../../client/wire/folder-links.ts";
import { Field } from "../components/form-fields.tsx";
import { DropTarget } from "../files/actions/drop-target.tsx";
import { DropZone } from "../files/drop-zone.tsx";
import { dayAndMinute } from "../format.ts";
import { refreshLink } from "../state/guest/link.ts";
import { guestName, visit } from "../state/guest/visit.ts";
import { isSending } from "../state/transfers/deposits.ts";
import { text } from "../text/text.ts";

export function RequestedFiles({ link }: { readonly link: OwnLinkJson }) {
  const { folder, expiresAt, limitBytes = 0, leftBytes } = link;
  const { guest: strings } = text.value;
  useEffect(() => {
    if (!isSending.value && visit.peek() !== undefined) void refreshLink();
  }, [isSending.value]);
  return (
    <DropZone folder={folder} shownFrom={visit.value?.folder}>
      <p class="link-facts dim">
        {leftBytes !== undefined && <span>{strings.left(leftBytes, limitBytes)}</span>}
        <span>{strings.until(dayAndMinute(expiresAt))}</span>
      </p>
      {/* The name is part of the subfolder's name, which the first file fixes. */}
      {(visit.value === undefined || guestName.value !== "") && (
        <div class="fields">
          <Field
            label={strings.yourName}
            autocomplete="name"
            maxLength={60}
            value={guestName.value}
            disabled={visit.value !== undefined}
            onInput={({ currentTarget }) => {
              guestName.value = currentTarget.value;
            }}
          />
        </div>
      )}
      <DropTarget />
    </DropZone>
  );
}
