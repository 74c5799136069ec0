/**
 * What each project has besides the listings of its page. `shop` is the file with the user's own
 * functions. A file that is also a listing continues it. The page has the production command.
 */
const TYPESCRIPT = { typescript: '6.0.3', '@types/node': '24.19.5' };

/** Each function prints when it begins and ends, and takes as long as its variable says. */
const SHOP = `
async function work(name = '', ms = '0') {
  console.log(name + ' begins');
  await new Promise((resolve) => setTimeout(resolve, Number(ms)));
  console.log(name + ' ends');
  return 'done';
}
export const sendReport = () => work('report v1', process.env.REPORT_MS);
export const importOrders = () => work('import', process.env.IMPORT_MS);
`;

const next = {
  page: 'nextjs.md',
  shop: 'lib/shop.ts',
  dev: 'next dev --hostname 127.0.0.1',
  build: 'next build',
  start: (command) => `${command} --hostname 127.0.0.1`,
  manifest: {
    dependencies: { next: '16.5.3', react: '19.3.1', 'react-dom': '19.3.1' },
    devDependencies: { ...TYPESCRIPT, '@types/react': '19.3.4' },
  },
  files: {
    'lib/shop.ts': SHOP,
    // Otherwise Next.js asks the internet for security advisories.
    'next.config.mjs': 'export default { experimental: { agentUpgrade: false } };',
    'app/page.tsx': 'export default function Page() { return <p>shop</p>; }',
    'app/layout.tsx': `export default function Layout(props: { children: React.ReactNode }) {
      return <html><body>{props.children}</body></html>;
    }`,
    'tsconfig.json': { compilerOptions: { strict: true, paths: { '@/*': ['./*'] } } },
  },
};

const sveltekit = {
  page: 'sveltekit.md',
  shop: 'src/lib/server/shop.ts',
  dev: 'vite dev --host 127.0.0.1 --port $PORT',
  build: "sh -c 'vite build && tsc --noEmit'",
  manifest: {
    type: 'module',
    imports: { '#lib/*': './src/lib/*' },
    devDependencies: {
      ...TYPESCRIPT,
      '@sveltejs/adapter-node': '6.0.6',
      '@sveltejs/kit': '3.7.0',
      '@sveltejs/vite-plugin-svelte': '7.4.0',
      svelte: '5.63.1',
      vite: '8.4.6',
    },
  },
  files: {
    'src/lib/server/shop.ts': SHOP,
    'src/app.html':
      '<html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>',
    'src/routes/+page.svelte': '<p>shop</p>',
    // With a prerendered page, the build calls `init`.
    'src/routes/+page.ts': 'export const prerender = true;',
    'tsconfig.json': { extends: '$app/tsconfig', include: ['src'] },
    'vite.config.js': `import adapter from '@sveltejs/adapter-node';
      import { sveltekit } from '@sveltejs/kit/vite';
      export default { plugins: [sveltekit({ adapter: adapter() })] };`,
  },
};

const nest = {
  page: 'nestjs.md',
  shop: 'src/shop.ts',
  dev: 'nest start --watch',
  build: 'nest build',
  manifest: {
    dependencies: {
      '@nestjs/common': '12.7.2',
      '@nestjs/core': '12.7.0',
      '@nestjs/platform-express': '12.6.3',
      'reflect-metadata': '0.2.2',
      rxjs: '7.8.2',
    },
    devDependencies: {
      ...TYPESCRIPT,
      '@nestjs/cli': '12.0.15',
      '@nestjs/testing': '12.6.3',
      '@types/jest': '30.0.0',
      jest: '30.5.2',
      'ts-jest': '29.4.15',
    },
    jest: { testRegex: '\\.spec\\.ts$', transform: { '\\.[jt]s$': 'ts-jest' } },
  },
  files: {
    'src/shop.ts': `${SHOP}
      export class Shop { sendReport = sendReport; importOrders = importOrders; }`,
    'tsconfig.build.json': { extends: './tsconfig.json', exclude: ['**/*.spec.ts', 'dist'] },
    'tsconfig.json': {
      compilerOptions: {
        module: 'nodenext',
        target: 'ES2023',
        types: ['node', 'jest'],
        rootDir: 'src',
        outDir: 'dist',
        strict: true,
        skipLibCheck: true,
        isolatedModules: true,
        experimentalDecorators: true,
        emitDecoratorMetadata: true,
      },
    },
  },
};

export const NEST_11 = [
  '@nestjs/common@11.2.14',
  '@nestjs/core@11.2.14',
  '@nestjs/testing@11.2.14',
];

const express = {
  page: 'express.md',
  shop: 'shop.mjs',
  dev: 'node --watch server.mjs',
  manifest: { dependencies: { express: '5.3.0' } },
  files: { 'shop.mjs': SHOP },
};

const hono = {
  ...express,
  dev: 'node --watch hono.mjs',
  start: (command) => command.replace('server.mjs', 'hono.mjs'),
  manifest: { dependencies: { hono: '5.0.6', '@hono/node-server': '2.2.0' } },
};

export const FRAMEWORKS = { next, sveltekit, nest, express, hono };
