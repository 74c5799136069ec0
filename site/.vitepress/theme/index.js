// oxlint-disable-next-line import/no-unassigned-import -- This is how Vite adds a style sheet.
import './wide.css';

export { default } from 'vitepress/theme-without-fonts';
