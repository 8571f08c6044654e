// How many attachments fit. The service worker imports this too.
export const messageFilesMax = 10; // the protocol's limit
export const draftFilesMax = 5 * messageFilesMax;
