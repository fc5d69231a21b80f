/** English UI strings for the frame of the console: navigation, single sign-on, the toolbar of Files, and shortcuts. Part of `en.ts`. */

export const shellEn = {
  nav: {
    label: "Main",
    files: "Files",
    trash: "Trash",
    buckets: "Buckets",
    access: "Access",
    activity: "Activity",
    cluster: "Cluster",
    api: "API",
  },
  provider: {
    signIn: (name: string) => `Sign in with ${name}`,
    finishing: "Signing in",
    failed: (name: string) => `You could not be signed in with ${name}.`,
    down: (name: string) => `${name} is not available. Try again later, or sign in with a password.`,
    foreign: "This sign-in was not started in this browser, or has been used already. Sign in again.",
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
