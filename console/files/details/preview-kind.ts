/** Classifies content types for the file preview: how a file is displayed, and whether it can contain scripts. */

/** How the preview displays a file. */
export type PreviewKind = "image" | "audio" | "video" | "document" | "text";

const textTypes = /^(text\/|application\/(json|xml|javascript|x-yaml|yaml|toml|x-sh|sql)$|.*\+(json|xml)$)/;
/** Types that a browser displays or plays without running code. Other images, such as SVG, can contain scripts. */
const inertTypes = /^(image\/(avif|bmp|gif|jpeg|png|webp|x-icon|vnd\.microsoft\.icon)|(audio|video)\/[\w.-]+)$/;

export function previewKindOf(contentType: string): PreviewKind | undefined {
  const type = mediaTypeOf(contentType);
  if (type.startsWith("image/")) return "image";
  if (type === "application/pdf") return "document";
  if (textTypes.test(type)) return "text";
  return (["audio", "video"] as const).find((kind) => type.startsWith(`${kind}/`));
}

export function isInert(contentType: string): boolean {
  return inertTypes.test(mediaTypeOf(contentType));
}

/** Strips the parameters, because a browser could read a second media type from them. */
export function mediaTypeOf(contentType: string): string {
  return contentType.replace(/[\s;].*$/s, "").toLowerCase();
}
