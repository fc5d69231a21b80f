import { useEffect } from "preact/hooks";
import { percent } from "../../format.ts";
import { clearFailure, download, downloads } from "../../state/transfers/downloads.ts";
import { text } from "../../text/text.ts";

interface DownloadButtonProps {
  /** What `downloads` calls it: for a file its name. */
  readonly name: string;
  readonly isPrimary?: boolean;
  /** Fetches it, where it is no file. */
  readonly fetch?: () => Promise<void>;
}

/** Saves something on this machine, and shows how much of it is here. */
export function DownloadButton({ name, isPrimary = false, fetch = () => download(name) }: DownloadButtonProps) {
  const { file: strings } = text.value;
  const state = downloads.value.get(name);
  const progress = state !== undefined && "share" in state ? state.share : undefined;
  useEffect(() => () => clearFailure(name), [name]);
  return (
    <button
      type="button"
      class={isPrimary ? "button primary" : "button"}
      disabled={progress !== undefined}
      onClick={() => void fetch()}
    >
      {progress === undefined ? strings.download : strings.fetching(percent(progress))}
    </button>
  );
}
