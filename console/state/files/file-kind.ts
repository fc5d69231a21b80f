/** Classifies files for their icons and thumbnails. */

export type FileKind =
  "folder" | "image" | "video" | "audio" | "pdf" | "text" | "sheet" | "slides" | "archive" | "code" | "file";

const extensionsByKind: readonly (readonly [FileKind, string])[] = [
  ["image", "arw avif bmp cr2 cr3 dng gif heic heif ico jfif jpeg jpg jxl nef png psd svg tif tiff webp"],
  ["video", "avi m4v mkv mov mp4 mpeg mpg webm wmv"],
  ["audio", "aac aiff flac m4a mp3 ogg opus wav wma"],
  ["pdf", "pdf"],
  ["text", "doc docx epub log md odt pages rtf txt"],
  ["sheet", "csv numbers ods parquet tsv xls xlsx"],
  ["slides", "odp ppt pptx"],
  ["archive", "7z bz2 deb dmg gz iso jar rar rpm tar tgz xz zip zst"],
  ["code", "c cpp cs css go h htm html java js json jsx mjs php py rb rs sh sql toml ts tsx xml yaml yml"],
];
const kindByExtension = new Map(
  extensionsByKind.flatMap(([kind, extensions]) => extensions.split(" ").map((extension) => [extension, kind])),
);

const typesByKind: readonly (readonly [FileKind, RegExp])[] = [
  ["image", /^image\//i],
  ["video", /^video\//i],
  ["audio", /^audio\//i],
  ["pdf", /^application\/pdf\b/i],
  ["sheet", /^text\/csv\b/i],
  ["archive", /^application\/(zip|gzip|zstd|x-tar)\b/i],
  ["code", /^(text|application)\/(html|css|javascript|json|xml|yaml)\b/i],
  ["text", /^text\//i],
];

/**
 * Returns the kind of a file, or `folder` for a name that ends with `/`. A known extension decides, because many S3
 * tools store every file as `application/octet-stream`.
 */
export function kindOf(name: string, contentType = ""): FileKind {
  if (name.endsWith("/")) return "folder";
  return (
    kindByExtension.get(extensionOf(name)) ?? typesByKind.find(([, type]) => type.test(contentType))?.[0] ?? "file"
  );
}

/** Whether a file is a picture in a format that all browsers decode to pixels. */
export function isBitmap(name: string, contentType: string): boolean {
  const extension = extensionOf(name);
  return kindByExtension.has(extension)
    ? /^(avif|bmp|gif|ico|jfif|jpe?g|png|webp)$/.test(extension)
    : /^image\/(avif|bmp|gif|jpeg|png|webp)\b/i.test(contentType);
}

function extensionOf(name: string): string {
  const dot = name.lastIndexOf(".");
  return dot > name.lastIndexOf("/") ? name.slice(dot + 1).toLowerCase() : "";
}
