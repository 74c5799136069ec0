/** Makes the drawn calls on keys through the public API. */
import { unreachable } from '../../../src/base/index.ts';
import { branches, compare, op } from '../../../src/client/index.ts';
import type { Comparison, Operation, Registry, WriteOptions } from '../../../src/client/index.ts';
import type { Condition, KeyCall, Op } from '../../checkers/registry/calls.ts';

export function callKeys(
  registry: Registry,
  call: KeyCall,
  acting: WriteOptions,
): Promise<unknown> {
  const options = { ...('options' in call && withUnit(call.options)), ...acting };
  switch (call.type) {
    case 'get':
      return registry.get(call.key, call.options);
    case 'list':
    case 'count':
      return registry[call.type](call.options);
    case 'put':
    case 'putIfAbsent':
      return registry[call.type](call.key, call.value, options);
    case 'compareAndSwap':
      return registry.compareAndSwap(call.key, call.expected, call.value, options);
    case 'update':
      return registry.update(call.key, (record) => (record?.text() ?? '') + call.value, options);
    case 'increment':
      return registry.increment(call.key, call.by, options);
    case 'expire':
      return registry.expire(call.key, `${call.ttl}ms`, acting);
    case 'delete':
    case 'persist':
    case 'removeTtl':
      return registry[call.type](call.key, acting);
    case 'deletePrefix':
      return registry.deletePrefix(call.prefix, acting);
    case 'txn':
      return registry
        .txn()
        .if(...call.conditions.map(comparisonOf))
        .then(...call.success.map(operationOf))
        .else(...call.failure.map(operationOf))
        .commit(acting);
    default:
      return unreachable(call);
  }
}

function comparisonOf(one: Condition): Comparison {
  if (one.type === 'held') return compare.held({ ...one, name: one.key });
  if (one.type === 'value') return compare.value(one.keys)[one.operator](one.operand);
  if ('operator' in one) return compare[one.type](one.keys)[one.operator](one.operand);
  return compare[one.type](one.keys);
}

function operationOf(one: Op): Operation<unknown> {
  switch (one.type) {
    case 'put':
      return op.put(one.key, one.value, withUnit(one.options));
    case 'increment':
      return op.increment(one.key, one.by, withUnit(one.options));
    case 'expire':
      return op.expire(one.key, `${one.ttl}ms`);
    case 'get':
    case 'delete':
      return op[one.type](one.key);
    case 'deletePrefix':
      return op.deletePrefix(one.prefix);
    case 'deleteRange':
      return op.deleteRange(one.from, one.to);
    case 'list':
    case 'count':
      return op[one.type](one.options);
    case 'txn':
      return op.txn(
        branches()
          .if(...one.conditions.map(comparisonOf))
          .then(...one.success.map(operationOf))
          .else(...one.failure.map(operationOf)),
      );
    default:
      return unreachable(one);
  }
}

/** A small TTL without a unit would cause a warning. */
function withUnit(options: object): object {
  return 'ttl' in options ? { ...options, ttl: `${Number(options.ttl)}ms` } : options;
}
