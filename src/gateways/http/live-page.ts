/** The live page of a cluster, as one file. */
import { createHash } from 'node:crypto';
import { BODY, HEAD, STYLES } from './page/document.ts';
import { SCRIPT } from './page/joined.js';

export interface PageFile {
  readonly html: string;
  /** The page's `Content-Security-Policy` header, which allows only its own inline script. */
  readonly policy: string;
}

/** The live page of a cluster. It fetches its data from the node that served it. */
export function livePage(): PageFile {
  const html = `<!doctype html>
<html lang="en">
<head>
${HEAD}
<style>${STYLES}</style>
</head>
<body>${BODY}<script>${SCRIPT}</script>
</body>
</html>
`;
  const policy = [
    "default-src 'none'",
    `script-src ${hashOf(SCRIPT)}`,
    `style-src ${hashOf(STYLES)}`,
    "connect-src 'self'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ];
  return { html, policy: policy.join('; ') };
}

function hashOf(text: string): string {
  return `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
}
