/** The English strings of the dialog that connects a file manager. */

export const connectEn = {
  title: "Connect a file manager",
  detail: "Open your files on your own computer, through WebDAV.",
  folder: "Folder",
  buckets: "Your buckets",
  programs: {
    finder: { name: "macOS Finder", help: "Choose Go, then Connect to Server." },
    explorer: { name: "Windows Explorer", help: "Right-click This PC, and choose Map network drive." },
    gnome: { name: "GNOME Files", help: "Press Ctrl+L, and paste the address." },
    kde: { name: "KDE Dolphin", help: "Press Ctrl+L, and paste the address." },
  },
  windowsNeedsHttps: "Windows needs HTTPS, and this address uses plain HTTP. Ask whoever runs the server to set it up.",
  name: "Name to sign in with",
  password: "The password is the one that you use here.",
  needsKey:
    "You use single sign-on, so you have no password here. Sign in with a key instead: its id is the name, and its secret is the password. To save files, the key must be allowed to write.",
  createKey: "Create a key under Access",
  underPath: "These addresses work only if the server's proxy also forwards /dav/.",
  noFolder: "A file manager needs a folder that you may list, and you have none. Ask an administrator for that right.",
};
