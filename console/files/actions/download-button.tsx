/** A button that downloads a file or a ZIP archive, and shows the progress as its label. */

import { Button } from "../../components/button.tsx";
import { percent } from "../../format.ts";
import { download, downloads } from "../../state/transfers/downloads.ts";
import { text } from "../../text/text.ts";

interface DownloadButtonProps {
  /** The key in `downloads`: a file's name, or `zipKey`. */
  readonly name: string;
  readonly isPrimary?: boolean;
  /** Starts the download. By default it downloads the file `name`. */
  readonly fetch?: () => Promise<void>;
}

export function DownloadButton({ name, isPrimary = false, fetch = () => download(name) }: DownloadButtonProps) {
  const { file: strings } = text.value;
  const state = downloads.value.get(name);
  const progress = state !== undefined && "share" in state ? state.share : undefined;
  return (
    <Button class={isPrimary ? "primary" : undefined} disabled={progress !== undefined} onClick={() => void fetch()}>
      {progress === undefined ? strings.download : strings.fetching(percent(progress))}
    </Button>
  );
}
