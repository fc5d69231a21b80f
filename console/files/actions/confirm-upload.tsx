/** The dialog before an upload that creates top-level folders. */

import { useState } from "preact/hooks";
import { isBucketName } from "../../../client/base/bucket-names.ts";
import { Confirm } from "../../components/dialog.tsx";
import { baseNameOf } from "../../state/files/names.ts";
import type { TrashChoice } from "../../state/files/trash-period.ts";
import { askedUploads, confirmUpload } from "../../state/transfers/start-upload.ts";
import { text } from "../../text/text.ts";
import { NameList } from "./name-list.tsx";
import { TrashBox } from "./trash-box.tsx";

export function ConfirmUpload() {
  const [choice, setChoice] = useState<TrashChoice>();
  const [upload] = askedUploads.value;
  const { toolbar } = text.value;
  const strings = text.value.actions.buckets;
  if (upload === undefined) return null;
  const { folders } = upload;
  return (
    <Confirm
      key={upload}
      title={strings.uploadTitle(folders.length)}
      detail={strings.uploadDetail}
      action={toolbar.upload}
      onConfirm={() => confirmUpload(upload, choice)}
      onClose={() => {
        askedUploads.value = askedUploads.value.filter((each) => each !== upload);
        setChoice(undefined);
      }}
    >
      <NameList names={folders} />
      {folders.some((folder) => !isBucketName(baseNameOf(folder))) && <p class="dim">{strings.nameRule}</p>}
      <TrashBox folders={folders} choice={choice} onChange={setChoice} />
    </Confirm>
  );
}
