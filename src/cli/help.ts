/** Text that help prints after the options of a command. */

/** The examples of a command, one a line, for `addHelpText('after', ...)`. */
export function examples(...lines: readonly string[]): string {
  return ['', 'Examples:', ...lines.map((line) => `  ${line}`)].join('\n');
}

export const BACKUP_FORMS = `
A backup is a file, a name that "snapshot list" shows for HOLDFAST_BACKUPS, or ADDRESS/NAME. The
address of automatic backups alone, a directory or s3://bucket/prefix, stands for its newest backup
that passes the checks.`;
