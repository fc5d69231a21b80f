/** English UI strings for the frame of the console: navigation, the toolbar of Files, and shortcuts. Part of `en.ts`. */

export const shellEn = {
  nav: {
    label: "Main",
    files: "Files",
    trash: "Trash",
    rules: "Rules",
    access: "Access",
    cluster: "Cluster",
    api: "API",
  },
  toolbar: {
    upload: "Upload",
    folder: "Folder",
    trash: "Deleted files",
    download: "Download as zip",
    downloadFailed: "The download failed",
  },
  shortcuts: {
    title: "Shortcuts",
    groups: { pages: "Go to", folder: "In a folder", selection: "Select", selected: "With the selection" },
    deposit: "Upload files",
    move: "Move through the list",
    open: "Open",
    space: "Space",
    select: "Select a file",
    range: "Select a range",
    selectAll: "Select all",
    menu: "Show the actions",
    delete: "Delete selected",
    close: "Close, or clear the selection",
    help: "Shortcuts",
  },
};
