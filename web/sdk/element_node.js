// "@chasqui/client/element" on a server that renders pages. The element is defined when the browser loads the page.
export {};
