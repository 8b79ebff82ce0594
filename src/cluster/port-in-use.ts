/** Recognizes the messages with which servers report that they could not bind a port. */

/** Matches Node's error code, the text of `strerror` that most servers print, and the built-in replica's message. */
const PORT_IN_USE = /EADDRINUSE|address (already )?in use|port \d+ on \S+ is already in use/i;

export function reportsPortInUse(text: string): boolean {
  return PORT_IN_USE.test(text);
}
