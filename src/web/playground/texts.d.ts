/** Files that the bundle takes in as text. */
declare module '*?raw' {
  const text: string;
  export default text;
}
