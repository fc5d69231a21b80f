/** How a browser shows a file. */
export type PreviewKind = "image" | "audio" | "video" | "document" | "text";

const textTypes = /^(text\/|application\/(json|xml|javascript|x-yaml|yaml|toml|x-sh|sql)$|.*\+(json|xml)$)/;
/** Types that a browser only shows or plays. Other pictures, such as SVG, may be documents with scripts. */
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

/** Without its parameters, which could name another one to a browser. */
export function mediaTypeOf(contentType: string): string {
  return contentType.replace(/[\s;].*$/s, "").toLowerCase();
}
