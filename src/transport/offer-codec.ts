/**
 * Encodes offers and their responses as JSON. Unknown fields are ignored, so that later releases
 * can add fields.
 */
import { z } from 'zod';
import { MalformedBytesError, oneLine, REPLICA_ROLES, REPLICA_STATES } from '../base/index.ts';
import { hostOf, MAX_REASON_CHARS } from '../wire/index.ts';
import type { Offer, OfferResponse } from './offer.ts';

const MAX_NAME_CHARS = 255;

const id = z.string().regex(/^[A-Za-z0-9][\w.-]{0,63}$/);
const address = z.string().refine((text) => hostOf(text) !== undefined);
const name = z
  .string()
  .max(MAX_NAME_CHARS)
  .transform((text) => oneLine(text));
const reason = z.string().transform((text) => oneLine(text, MAX_REASON_CHARS));
const count = z.number().nonnegative();

const offerSchema = z.lazy(() =>
  z.object({
    id,
    address,
    clusterId: name,
    zone: name,
    uptimeMs: count,
    readyMs: count.optional(),
    state: z.enum(['up', 'leaving', 'late']),
    stop: z.enum(['draining', 'due']).optional(),
    isSealed: z.boolean().optional(),
    left: z.array(id).optional(),
    isFilled: z.boolean(),
    hasStoreFailed: z.boolean().optional(),
    release: name,
    newestLevel: z.int().positive(),
    holdsLevel: z.boolean(),
    machines: z.array(z.tuple([name, z.int().positive()])),
    listed: z.enum(['no', 'yes', 'fixed']).optional(),
    isLeader: z.boolean().optional(),
    budget: z.object({ heapBytes: count, totalBytes: count }).optional(),
    stage: z.enum(['production', 'test']).optional(),
    abandon: name.optional(),
    init: z.boolean().optional(),
  }),
);

const member = z.object({
  id,
  address,
  zone: name,
  role: z.enum(REPLICA_ROLES),
  state: z.enum(REPLICA_STATES).catch('up'),
});

const responseSchema = z.lazy(() =>
  z.object({
    id,
    address,
    hasCluster: z.boolean(),
    clusterId: name,
    known: z.array(z.object({ address, silentMs: count })),
    placement: z
      .object({
        members: z.array(member),
        removedAt: count,
        waitsFor: reason,
        lacks: reason,
        lacksMemory: z.boolean().optional(),
        wantedVoters: z.int().positive(),
        closing: z.enum(['sealed', 'saved']).optional(),
        keepsVote: z.boolean().optional(),
      })
      .optional(),
    startId: name.optional(),
    listsSender: z.boolean().optional(),
    mayCreate: z.boolean().optional(),
    node: z
      .object({
        isLeader: z.boolean(),
        voters: count,
        lastTerm: count,
        lastIndex: count,
        storeId: name.optional(),
        electorates: z.array(z.array(z.object({ id, address, storeId: name }))).optional(),
      })
      .optional(),
    leader: address.optional(),
    waitsFor: reason.optional(),
  }),
);

export function encodeOfferMessage(message: Offer | OfferResponse): Uint8Array {
  return Buffer.from(JSON.stringify(message));
}

/** @throws MalformedBytesError */
export function decodeOffer(bytes: Uint8Array): Offer {
  return decode(offerSchema, bytes);
}

/** @throws MalformedBytesError */
export function decodeOfferResponse(bytes: Uint8Array): OfferResponse {
  return decode(responseSchema, bytes);
}

function decode<T>(schema: z.ZodType<T>, bytes: Uint8Array): T {
  let json: unknown;
  try {
    json = JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    throw new MalformedBytesError('a message between replicas is not valid JSON');
  }
  const parsed = schema.safeParse(json, { jitless: true });
  if (parsed.success) return parsed.data;
  const field = parsed.error.issues[0]?.path.join('.');
  throw new MalformedBytesError(`a message between replicas has an invalid field '${field}'`);
}
