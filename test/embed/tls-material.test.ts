/** Keys and certificates as people have them: in any form, and with the usual defects. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { createRandom, RandomSource } from '../../jepsen-lite/simulation/random.ts';
import {
  connect,
  FileLogStore,
  Holdfast,
  MemoryLogStore,
  type CertificateTexts,
  type HoldfastNode,
  type RegistryNodeOptions,
} from '../../src/index.ts';
import { ignoredIn, parseAddress, readTls, type TlsInput } from '../../src/wire/index.ts';
import { skipFileWithout } from '../support/tools.ts';
import { freeAddresses } from '../support/ports.ts';
import { certify, type Certified } from './support/certificates.ts';
import {
  CARRIERS,
  isAmbiguous,
  keyForms,
  LAYOUTS,
  pkcs7,
  windowsForms,
  WRAPPERS,
} from './support/pem-forms.ts';
import { startWithInit } from './support/init.ts';

skipFileWithout('openssl');

const isLong = process.env['HOLDFAST_LONG'] !== undefined;
const directory = mkdtempSync(join(tmpdir(), 'holdfast-tls-'));
after(() => rmSync(directory, { recursive: true }));

const texts = ({ cert, key }: Certified): CertificateTexts => ({ cert, key });
const leafOf = ({ cert }: Certified): string => cert.slice(0, cert.indexOf('-----BEGIN', 1));
const [root, otherRoot] = await Promise.all([certify('root'), certify('other')]);
const authority = (name: string, more = {}): Promise<Certified> =>
  certify(name, { by: root, isAuthority: true, ...more });
const [team, sister, oldTeam] = await Promise.all([
  authority('team'),
  authority('sister'),
  authority('old', { endsAt: Date.now() - 60_000 }),
]);
const issue = (more = {}): Promise<Certified> => certify('node', { by: team, ...more });
const [own, rsa, outsider, serverOnly, clientOnly, expired, signsNothing, orphan] =
  await Promise.all([
    issue(),
    issue({ rsaBits: 2048 }),
    issue({ by: sister }),
    issue({ extensions: 'extendedKeyUsage = serverAuth' }),
    issue({ extensions: 'extendedKeyUsage = clientAuth' }),
    issue({ endsAt: Date.now() - 60_000 }),
    issue({ extensions: 'keyUsage = keyEncipherment' }),
    issue({ by: oldTeam }),
  ]);
const good = { ...texts(own), ca: otherRoot.cert + root.cert };

function start(tls: CertificateTexts, more: Partial<RegistryNodeOptions> = {}) {
  const options = { id: 'a', store: new MemoryLogStore(), log: (): void => undefined, tls };
  return Holdfast.start({ ...options, ...(more.peers ? {} : { listen: '127.0.0.1:0' }), ...more });
}

async function write({ address }: HoldfastNode, given: TlsInput): Promise<void> {
  const tls = given as CertificateTexts;
  await using client = await connect({ endpoints: [address], tls, requestTimeout: '30s' });
  await client.registry.put('k', 'v');
}

/** The order of CAs has no meaning. */
function meaningOf(tls: TlsInput): unknown {
  const { ca = '', ...pair } = readTls(tls);
  return { ...pair, ca: ca.split(/(?=-----BEGIN)/).toSorted() };
}

function rejectionOf(tls: TlsInput): string {
  try {
    readTls(tls);
  } catch (error) {
    return String(error);
  }
  return assert.fail('it was accepted');
}

test('[NET-900] every layout and carrier is read like the clean file', () => {
  const clean = meaningOf(good);
  for (const [layout, lay] of Object.entries(LAYOUTS)) {
    for (const [carrier, carry] of Object.entries(CARRIERS)) {
      const isMixed = layout !== 'clean' && carrier !== 'file';
      if (!isLong && isMixed && !isAmbiguous(layout, carrier)) continue;
      const changed = Object.entries(good).map(([name, text]) => [name, carry(lay(text))]);
      const tls = Object.fromEntries(changed) as CertificateTexts;
      if (isAmbiguous(layout, carrier)) assert.throws(() => readTls(tls), /text before BEGIN/);
      else {
        assert.deepEqual(meaningOf(tls), clean, `${layout}, ${carrier}`);
        assert.equal(ignoredIn('ca', tls.ca!), undefined, `${layout}, ${carrier}`);
      }
    }
  }
});

test('[NET-900] binary forms and traditional keys are read like the clean file', () => {
  for (const one of [own, rsa]) {
    for (const key of keyForms(one.key)) assert.deepEqual(readTls({ ...one, key }), texts(one));
  }
  for (const tls of [good, { key: own.key, cert: leafOf(own), ca: team.cert }]) {
    for (const name of ['cert', 'ca'] as const) {
      for (const form of windowsForms(tls[name])) {
        assert.deepEqual(meaningOf({ ...tls, [name]: form }), meaningOf(tls));
      }
    }
  }
});

test('[NET-900] PEM inside another format is rejected with the command that extracts it', () => {
  for (const [wrapper, wrap] of Object.entries(WRAPPERS)) {
    const message = wrapper === 'secret of cert-manager' ? /`base64 -d FILE`/ : /`jq -r`/;
    for (const [name, text] of Object.entries(good)) {
      const tls = { ...good, [name]: wrap(text) };
      assert.throws(() => readTls(tls), { code: 'invalid-argument', message }, wrapper);
    }
  }
});

test('[NET-900] PKCS #7 is rejected with the command that converts it', () => {
  const file = join(directory, 'ca');
  writeFileSync(file, good.ca);
  for (const ca of [pkcs7(file, 'DER'), pkcs7(file, 'PEM')]) {
    const [, command] = /`openssl (.*)`/.exec(rejectionOf({ ca }))!;
    writeFileSync(join(directory, 'FILE'), ca);
    execFileSync('openssl', command!.split(' '), { cwd: directory });
    const converted = readFileSync(join(directory, 'NEW'));
    assert.deepEqual(meaningOf({ ca: converted }), meaningOf({ ca: good.ca }));
  }
  assert.match(rejectionOf({ ca: team.cert + String(pkcs7(file, 'PEM')) }), /is a PKCS #7/);
});

test('[NET-900] text before BEGIN is rejected, unless it is a comment', () => {
  for (const mark of ['// ', ';', 'REM ', '<!-- ', '"']) {
    for (const [carrier, carry] of Object.entries(CARRIERS)) {
      const ca = carry(root.cert + mark + otherRoot.cert);
      assert.match(rejectionOf({ ca }), /other text before BEGIN .* with #/, carrier);
    }
  }
});

test('[NET-900] a BEGIN line in a comment does not count', () => {
  for (const mark of ['# ', '# retired: ']) {
    assert.deepEqual(readTls({ ca: root.cert + mark + otherRoot.cert }), { ca: root.cert }, mark);
  }
  const key = `# From -----BEGIN PRIVATE KEY----- to -----END PRIVATE KEY-----\n${own.key}`;
  assert.deepEqual(readTls({ ...own, key }), texts(own));
});

test('[NET-900] a disabled CA stays disabled in every carrier, and is reported', () => {
  const { cert: off } = otherRoot;
  const marks = ['#', '# retired: ', '# "'];
  const files = marks.flatMap((mark) => [root.cert + mark + off, root.cert.trim() + mark + off]);
  for (const [carrier, carry] of Object.entries(CARRIERS)) {
    for (const ca of files.map(carry)) {
      assert.deepEqual(readTls({ ca }), { ca: root.cert }, carrier);
      assert.match(ignoredIn('ca', ca)!, /tls.ca has a certificate that is ignored/, carrier);
    }
  }
  for (const carrier of ['variable', 'echo without quotes']) {
    const ca = `# ${CARRIERS[carrier]!(off + sister.cert)}\n${root.cert}`;
    assert.deepEqual(readTls({ ca }), { ca: root.cert }, carrier);
  }
});

test('[NET-900] a start and a renewal warn of a CA that is left out', async () => {
  const lines: string[] = [];
  const log = (_level: string, line: string): void => void lines.push(line);
  const { raw } = new X509Certificate(otherRoot.cert);
  const flat = `# Label: other ${otherRoot.cert.replaceAll('\n', ' ')}`;
  await using node = await start({ ...good, ca: root.cert + String(raw) }, { log });
  for (const other of [flat, raw.toString('base64'), otherRoot.cert.slice(1), '# no more']) {
    assert.match(lines.splice(0).join('\n'), /tls.ca has a certificate that is ignored/);
    node.renewCertificates({ ...good, ca: root.cert + other });
  }
  assert.doesNotMatch(lines.join('\n'), /tls\.ca/);
});

test('[NET-900] starts, renewals and clients work with seeded mixtures of forms', async () => {
  const seeds = isLong ? 100 : 2;
  for (let seed = 1; seed <= seeds; seed++) {
    const random = new RandomSource(createRandom(seed));
    const change = (text: string): string => {
      const [layout, lay] = random.pick(Object.entries(LAYOUTS));
      const carriers = Object.entries(CARRIERS).filter(([name]) => !isAmbiguous(layout, name));
      return random.pick(carriers)[1](lay(text));
    };
    const mixture = (): CertificateTexts => {
      const { cert, key } = random.pick([own, rsa]);
      return { cert: change(cert), key: change(key), ca: change(good.ca) };
    };
    await assert.doesNotReject(async () => {
      await using node = await start(mixture());
      await write(node, mixture());
      node.renewCertificates(mixture());
      await write(node, mixture());
    }, `seed ${seed}`);
  }
});

test('[NET-901] an intermediate CA is trusted without its root, but not its sister', async () => {
  const tls = { key: own.key, cert: leafOf(own), ca: team.cert };
  await using node = await start(tls);
  await write(node, tls);
  await write(node, good);
  const rejected = { code: 'wrong-certificate' };
  await assert.rejects(write(node, { ...texts(outsider), ca: team.cert }), rejected);
  await assert.rejects(write(node, { ...tls, ca: sister.cert }), rejected);
});

test('[NET-901] a start warns of an intermediate CA beside a foreign root', async () => {
  const lines: string[] = [];
  const log = (_level: string, line: string): void => void lines.push(line);
  for (const ca of [team.cert, root.cert + team.cert, otherRoot.cert + team.cert]) {
    assert.doesNotMatch(lines.join('\n'), /tls\.ca/);
    await (await start({ ...good, ca }, { log })).stop();
  }
  assert.match(lines.join('\n'), /tls.ca has the intermediate CA \(CN=team\) without its root/);
});

test('[NET-901] removing an intermediate CA closes a connection with a reissued copy', async () => {
  const reissued = await authority('sister', { key: sister.key });
  await using node = await start({ ...good, ca: team.cert + sister.cert }, { http: true });
  const client = { key: outsider.key, cert: leafOf(outsider) + reissued.cert, ca: root.cert };
  const socket = connectTls({ ...parseAddress(node.address), ...client });
  const get = (): Promise<string> =>
    new Promise((resolve) => {
      socket.once('data', (bytes) => resolve(String(bytes))).once('close', () => resolve('closed'));
      socket.on('error', () => undefined).write('HEAD /livez HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n');
    });
  assert.match(await get(), /^HTTP.1.1 200/);
  node.renewCertificates({ ...good, ca: team.cert + sister.cert + otherRoot.cert });
  assert.match(await get(), /^HTTP.1.1 200/);
  node.renewCertificates({ ...good, ca: team.cert });
  assert.equal(await get(), 'closed');
});

test('[NET-901] an intermediate CA is trusted only until it expires', async () => {
  // A slow machine may miss the first write. Then the test repeats with more time.
  for (let lifetimeMs = 2_500; ; lifetimeMs *= 2) {
    const endsAt = Date.now() + lifetimeMs;
    const brief = await authority('brief', { endsAt });
    const client = { ...texts(await issue({ by: brief })), ca: root.cert };
    await using node = await start({ ...good, ca: team.cert + brief.cert });
    const error: unknown = await write(node, client).catch((thrown: unknown) => thrown);
    if (error !== undefined && Date.now() > endsAt - 1_000) continue;
    assert.ifError(error);
    await sleep(endsAt - Date.now());
    return await assert.rejects(write(node, client), { code: 'wrong-certificate' });
  }
});

test('[NET-901] an intermediate CA is not trusted before it is valid', async () => {
  const early = await authority('early', { startsAt: Date.now() + 3_600_000 });
  const client = { ...texts(await issue({ by: early })), ca: root.cert };
  await using node = await start({ ...good, ca: team.cert + early.cert });
  await assert.rejects(write(node, client), { code: 'wrong-certificate' });
});

function encrypted(type: 'pkcs8' | 'sec1', format: 'pem' | 'der' = 'pem'): string {
  const secret = { cipher: 'aes-256-cbc', passphrase: 'secret' };
  const key = createPrivateKey(own.key);
  if (format === 'der') return key.export({ type, format, ...secret }).toString('base64');
  return key.export({ type, format, ...secret });
}

function pkcs12(): string {
  const file = join(directory, 'both');
  writeFileSync(file, own.key + own.cert);
  const args = ['pkcs12', '-export', '-in', file, '-passout', 'pass:'];
  return execFileSync('openssl', args).toString('base64');
}

/** Each defect with its message, and whether it fails the start of a node that has peers. */
const DEFECTS: readonly (readonly [Partial<CertificateTexts>, RegExp, boolean])[] = [
  [{ key: rsa.key }, /tls.key belongs to another certificate than tls.cert/, true],
  [{ key: encrypted('pkcs8') }, /tls.key is encrypted/, true],
  [{ key: encrypted('sec1') }, /tls.key is encrypted/, true],
  [{ key: encrypted('pkcs8', 'der') }, /tls.key is encrypted/, true],
  [{ key: own.key.slice(0, 100) }, /tls.key is truncated/, true],
  [{ key: '\n' }, /tls.key is empty/, true],
  [{ key: own.cert }, /tls.key has no private key for TLS, only CERTIFICATE/, true],
  [{ ca: own.key }, /tls.ca has no certificate, only PRIVATE KEY/, true],
  [{ cert: pkcs12() }, /tls.cert is a PKCS #12/, true],
  [{ cert: own.cert.slice(0, -100) }, /tls.cert is truncated .* certificate 2/, true],
  [texts(serverOnly), /tls.cert lacks the extended key usage clientAuth/, true],
  [texts(clientOnly), /tls.cert lacks the extended key usage serverAuth/, true],
  // Only the handshake finds this one.
  [texts(signsNothing), /tls.cert fails a handshake as a client/, true],
  [texts(await issue({ curve: 'secp256k1' })), /not finish a handshake.*secp256k1/, false],
  [texts(expired), /tls.cert expired on /, false],
  [texts(orphan), /tls.cert depends on the CA \(CN=old\), which expired/, false],
  [
    { cert: leafOf(own) },
    /tls.cert chains to the issuer \(CN=team\), which is not in tls.ca/,
    false,
  ],
  [
    { ca: otherRoot.cert },
    /tls.cert chains to the issuer \(CN=root\), which is not in tls.ca/,
    false,
  ],
  [{ ca: root.cert + team.cert.slice(0, 200) }, /tls.ca is truncated .* certificate 2/, true],
];

test('[NET-902] [NET-903] each defect is named, and a running cluster goes on', async () => {
  const [a = '', b = ''] = await freeAddresses(2);
  const peers = { a, b };
  const lines: string[] = [];
  const log = (level: string, line: string): void => void lines.push(`${level} ${line}`);
  const startB = (tls: CertificateTexts): Promise<HoldfastNode> =>
    start(tls, { id: 'b', peers, log, store: new FileLogStore({ path: join(directory, 'b') }) });
  const [first, second] = await Promise.all([start(good, { peers }), startB(good)]);
  await using node = first;
  await second.stop();
  for (const [defect, message, isFatal] of DEFECTS) {
    const tls = { ...good, ...defect };
    assert.throws(() => node.renewCertificates(tls), { code: 'invalid-argument', message });
    if (isFatal) await assert.rejects(startB(tls), { code: 'invalid-argument', message });
    else {
      lines.length = 0;
      await (await startB(tls)).stop();
      assert.match(lines.filter((line) => line.startsWith('warn')).join('\n'), message);
    }
  }
  // A node that restarts with an expired certificate returns as soon as it is renewed.
  await using returned = await startB({ ...good, ...texts(expired) });
  returned.renewCertificates(good);
  await write(node, good);
});

test('[NET-902] the key of a CA in the chain, and truncated or joined DER, are defects', () => {
  assert.throws(() => readTls({ cert: own.cert, key: team.key }), /belongs to another certificate/);
  const der = Buffer.concat([root, otherRoot].map(({ cert }) => new X509Certificate(cert).raw));
  for (const ca of [der, der.subarray(0, 100)]) {
    assert.match(rejectionOf({ ca }), /not one whole certificate: .*`openssl x509 -inform DER/);
  }
});

test('[NET-903] a start that could only wait for ever is rejected', async () => {
  const [a = '', b = ''] = await freeAddresses(2);
  const tls = { ...good, ...texts(expired) };
  await assert.rejects(start(tls, { peers: { a, b } }), /tls.cert expired on /);
  const replica = { discover: [a, b], store: new MemoryLogStore() };
  await assert.rejects(Holdfast.start({ ...replica, tls }), /tls.cert expired on /);
  const unlinked = { ...good, cert: leafOf(own) };
  assert.throws(
    () => Holdfast.check({ ...replica, tls: unlinked }),
    /chains to the issuer \(CN=team\)/,
  );
});

test('[NET-903] a single node serves with a server certificate from another CA', async () => {
  await using node = await start({ ...texts(own), ca: sister.cert });
  node.renewCertificates(texts(serverOnly));
  await using fresh = await start({ ...texts(serverOnly), ca: sister.cert });
  for (const one of [node, fresh]) await write(one, { ...texts(outsider), ca: root.cert });
});

test('[NET-902] a single node may be renewed with a server certificate', async () => {
  await using node = await start(good);
  node.renewCertificates(texts(serverOnly));
  await write(node, good);
});

test('[NET-902] a renewal keeps its intermediate CA where only clients know the root', async () => {
  const direct = texts(await issue({ by: root }));
  for (const ca of [{}, { ca: otherRoot.cert }]) {
    await using node = await start({ ...texts(own), ...ca });
    const unlinked = { key: own.key, cert: leafOf(own) };
    assert.throws(() => node.renewCertificates(unlinked), /chains to the issuer \(CN=team\)/);
    for (const next of [texts(outsider), direct]) node.renewCertificates(next);
  }
});

test('[NET-903] an expired copy of the intermediate CA in `ca` is a warning', async () => {
  const stale = await authority('team', { key: team.key, endsAt: Date.now() - 60_000 });
  const lines: string[] = [];
  const log = (_level: string, line: string): void => void lines.push(line);
  await using node = await start({ ...good, ca: root.cert + stale.cert }, { log });
  await write(node, { ...texts(outsider), ca: root.cert });
  assert.match(lines.join('\n'), /depends on the CA \(CN=team\), which expired/);
});

test('[NET-902] [NET-903] a replica that may be alone is treated as a single node', async () => {
  const [address = ''] = await freeAddresses(1);
  const common = { voters: 1, store: new MemoryLogStore(), log: (): void => undefined };
  for (const tls of [texts(own), { ...good, ca: sister.cert }, { ...good, ...texts(serverOnly) }]) {
    assert.doesNotThrow(() => Holdfast.check({ ...common, discover: 'dns:localhost:7400', tls }));
  }
  await using node = await startWithInit({ ...common, discover: [address], tls: good });
  node.renewCertificates(texts(serverOnly));
  await write(node, good);
});
