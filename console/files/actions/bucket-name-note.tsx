/** Says that S3 would not list a top-level folder with the typed name, and offers a name that it would list. */

import { isBucketName, suggestBucketName } from "../../../client/base/bucket-names.ts";
import { Button } from "../../components/button.tsx";
import { isBaseName } from "../../state/files/names.ts";
import { text } from "../../text/text.ts";

interface NoteProps {
  readonly name: string;
  readonly onChoose: (name: string) => void;
}

export function BucketNameNote({ name, onChoose }: NoteProps) {
  const strings = text.value.actions.buckets;
  if (!isBaseName(name) || isBucketName(name)) return null;
  const suggestion = suggestBucketName(name);
  return (
    <div class="bucket-name-note">
      <p>{strings.nameRule}</p>
      <Button
        onClick={({ currentTarget }) => {
          // The button is about to disappear with the focus.
          currentTarget.form?.querySelector("input")?.focus();
          onChoose(suggestion);
        }}
      >
        {strings.use(suggestion)}
      </Button>
    </div>
  );
}
