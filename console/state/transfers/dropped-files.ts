/**
 * Turns a drag-and-drop or a file picker selection into a flat list of files to upload, walking folders recursively.
 */

/** A dropped or picked file, and its path relative to the upload's destination. An empty folder's path ends with `/`. */
export interface PickedFile {
  readonly path: string;
  readonly file: File;
}

/**
 * Converts a file picker's selection. If a folder was picked, each file keeps its relative path. A picker does not report
 * empty folders.
 */
export function pickedFiles(files: FileList): readonly PickedFile[] {
  return Array.from(files, (file) => ({ path: file.webkitRelativePath || file.name, file }));
}

/**
 * Returns all dropped files, including those in folders. Call it during the drop event: the browser empties `transfer`
 * afterwards.
 */
export async function droppedFiles(transfer: DataTransfer): Promise<readonly PickedFile[]> {
  const entries = Array.from(transfer.items, (item) => item.webkitGetAsEntry()).filter((entry) => entry !== null);
  if (entries.length === 0) return pickedFiles(transfer.files);
  return (await Promise.all(entries.map(filesOf))).flat();
}

/**
 * Without this check, a changed file fails like a broken connection, and a deleted one is uploaded as empty: it has size
 * 0, and its slices read without an error.
 * @throws {DOMException} if the file was changed or deleted after it was picked.
 */
export async function checkReadable(file: File): Promise<void> {
  await (file.size === 0 ? file : file.slice(0, 1)).arrayBuffer();
}

async function filesOf(entry: FileSystemEntry): Promise<readonly PickedFile[]> {
  if (isFile(entry)) {
    const file = await new Promise<File>((resolve, reject) => entry.file(resolve, unreadable(entry, reject)));
    return [{ path: entry.fullPath.replace(/^\//, ""), file }];
  }
  if (!isFolder(entry)) return [];
  const files = (await Promise.all((await entriesOf(entry)).map(filesOf))).flat();
  return files.length > 0 ? files : [{ path: `${entry.fullPath.replace(/^\//, "")}/`, file: new File([], "") }];
}

/** Returns all entries of a folder, which the browser delivers in batches. */
async function entriesOf(folder: FileSystemDirectoryEntry): Promise<readonly FileSystemEntry[]> {
  const reader = folder.createReader();
  const all: FileSystemEntry[] = [];
  for (;;) {
    const batch = await new Promise<FileSystemEntry[]>((resolve, reject) =>
      reader.readEntries(resolve, unreadable(folder, reject)),
    );
    if (batch.length === 0) return all;
    all.push(...batch);
  }
}

/** Adds the path to the browser's error, which does not name the file. */
function unreadable({ fullPath }: FileSystemEntry, reject: (error: Error) => void): (cause: Error) => void {
  return (cause) => reject(new Error(`${fullPath}: ${cause.message}`, { cause }));
}

function isFile(entry: FileSystemEntry): entry is FileSystemFileEntry {
  return entry.isFile;
}

function isFolder(entry: FileSystemEntry): entry is FileSystemDirectoryEntry {
  return entry.isDirectory;
}
