/** Colours and fonts, light and dark. They are those of jepsen-lite's reports. */
export const THEME = `
:root {
  color-scheme: light dark;
  --text-font:
    "Inter", "SF Pro Text", -apple-system, "Segoe UI", "Helvetica Neue", Arial, sans-serif;
  --mono-font:
    ui-monospace, "SF Mono", "JetBrains Mono", Menlo, Consolas, "DejaVu Sans Mono", monospace;
  --page: #f6f6f4;
  --panel: #ffffff;
  --ink: #1c2024;
  --muted: #666d76;
  --faint: #9299a1;
  --line: #e7e8e6;
  --accent: #2f64b5;
  --on-accent: #ffffff;
  --pass: #2b7a4b;
  --fail: #c2352b;
  --warn: #c98a15;
  --warn-text: #8a5c06;
}
@media screen and (prefers-color-scheme: dark) {
  :root {
    --page: #131518;
    --panel: #1a1d21;
    --ink: #e6e8ea;
    --muted: #969da6;
    --faint: #6a717a;
    --line: #2a2e34;
    --accent: #5e92df;
    --on-accent: #0f1215;
    --pass: #5db582;
    --fail: #ee6d60;
    --warn: #dea63c;
    --warn-text: #dea63c;
  }
}
`;
