/** The icon of a file or folder. It is decoration: the name beside it tells the same. */

import { type FileKind, kindOf } from "../../state/files/file-kind.ts";

const sheet = "M6.5 2.5h7.5l5.5 5.5v12a1.5 1.5 0 0 1-1.5 1.5h-11.5a1.5 1.5 0 0 1-1.5-1.5v-16a1.5 1.5 0 0 1 1.5-1.5z";
const fold = "M14 2.5v5.5h5.5";
const frame = "M4.5 4.5h15a2 2 0 0 1 2 2v11a2 2 0 0 1-2 2h-15a2 2 0 0 1-2-2v-11a2 2 0 0 1 2-2z";

/** A tinted outline and the lines on it, in a square of 24 units. */
const drawings: Readonly<Record<FileKind, readonly [outline: string, lines: string]>> = {
  folder: [
    "M4 4.5h5l2.5 2.5h8.5a1.5 1.5 0 0 1 1.5 1.5v9.5a1.5 1.5 0 0 1-1.5 1.5h-16a1.5 1.5 0 0 1-1.5-1.5v-12a1.5 1.5 0 0 1 1.5-1.5z",
    "",
  ],
  image: [frame, "M2.5 16.5l5.5-5.5 5.5 5.5 3-3 5 4.5M16 8a1.2 1.2 0 1 0 .01 0"],
  video: [frame, "M10 8.5v7l5.5-3.5z"],
  audio: [sheet, `${fold}M12.5 16.5v-6l2.5 1.5M12.5 16.5a1.7 1.7 0 1 0 0 .01`],
  pdf: [sheet, `${fold}M8.5 11.5h7.5v3h-7.5zM8.5 18h7.5`],
  document: [sheet, `${fold}M8.5 12h7.5M8.5 15h7.5M8.5 18h4.5`],
  spreadsheet: [frame, "M2.5 9.5h19M2.5 14.5h19M9 4.5v15"],
  presentation: [frame, "M7.5 15.5v-3M12 15.5v-7M16.5 15.5v-5"],
  archive: [sheet, `${fold}M9.5 5.5h1M9.5 8.5h1M9.5 11.5h1M8.5 14.5h3v3.5h-3z`],
  code: [sheet, `${fold}M10.5 12l-2.5 2.5 2.5 2.5M14 12l2.5 2.5-2.5 2.5`],
  other: [sheet, fold],
};

interface FileIconProps {
  /** A folder's name ends with `/`. */
  readonly name: string;
  readonly contentType?: string | undefined;
}

export function FileIcon({ name, contentType }: FileIconProps) {
  const kind = kindOf(name, contentType);
  const [outline, lines] = drawings[kind];
  return (
    <svg class="file-icon" data-kind={kind} viewBox="0 0 24 24" aria-hidden="true">
      <path d={outline} />
      <path d={lines} fill="none" />
    </svg>
  );
}
