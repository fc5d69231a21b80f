/** The icon of a file or folder, coloured by its kind. */

import { Icon } from "../../components/icon.tsx";
import { kindOf } from "../../state/files/file-kind.ts";

interface FileIconProps {
  /** A folder's name ends with `/`. */
  readonly name: string;
  readonly contentType?: string | undefined;
}

export function FileIcon({ name, contentType }: FileIconProps) {
  return (
    <span class="file-icon">
      <Icon name={kindOf(name, contentType)} />
    </span>
  );
}
