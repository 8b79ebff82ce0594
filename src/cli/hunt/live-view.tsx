/** The live terminal view of a hunt. It reads no input, so the terminal turns Ctrl-C into SIGINT. */
import { Box, render, Static, Text } from 'ink';
import type { ReactElement } from 'react';
import { fold } from '../../base/fold.ts';
import { rewriteCommands } from '../../base/invocation.ts';
import { printable } from '../../base/printable.ts';
import { summarizeRecipe } from '../../search/diagnosis/recipe-text.ts';
import type { HuntView } from '../../search/hunt/hunt.ts';
import type { HuntProgress } from '../../search/hunt/hunt-result.ts';
import { singleLine } from '../../report/hunt/safe-lines.ts';
import { liveLines } from './live-lines.ts';

/** Creates the live view. It renders to stderr, so that stdout carries only the result. */
export function liveHuntView(): HuntView {
  const { stderr } = process;
  let messages: string[] = [];
  let latest: HuntProgress | undefined;
  const frame = (): ReactElement => (
    <Box flexDirection="column">
      <Static items={messages}>{(message, i) => <Text key={i}>{message}</Text>}</Static>
      {latest !== undefined &&
        liveLines(latest, stderr.columns || 80, stderr.rows || 24).map((line, i) => (
          <Text key={i} wrap="truncate">
            {line}
          </Text>
        ))}
    </Box>
  );
  const reported = new Set<string>();
  const add = (line: string): void => {
    messages = [...messages, fold(rewriteCommands(printable(line)), stderr.columns)];
  };
  const ink = render(frame(), { stdout: stderr, exitOnCtrlC: false, patchConsole: false });
  return {
    update(progress) {
      latest = progress;
      for (const line of progress.result.diagnosis?.recipes.map(summarizeRecipe) ?? []) {
        if (!reported.has(line)) add(singleLine(line));
        reported.add(line);
      }
      ink.rerender(frame());
    },
    say(line) {
      add(line);
      ink.rerender(frame());
    },
    close() {
      latest = undefined;
      ink.rerender(frame());
      ink.unmount();
    },
  };
}
