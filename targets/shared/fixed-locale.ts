/**
 * The environment that makes a server independent of the user's locale. hermes recognizes crashes and disk errors by their
 * English messages, and some servers refuse to start if the locale is not installed.
 */
export const FIXED_LOCALE = { LC_ALL: 'C' } as const;
