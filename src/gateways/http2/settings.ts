import { readUint32 } from './numbers.ts';
import { ConnectionError, MAX_PAYLOAD_BYTES, MAX_WINDOW, Setting } from './protocol.ts';

const ENTRY_BYTES = 6;
const MAX_FRAME_SETTING = 2 ** 24 - 1;

export function encodeSettings(settings: readonly (readonly [number, number])[]): Uint8Array {
  const bytes = Buffer.alloc(settings.length * ENTRY_BYTES);
  settings.forEach(([name, value], i) => {
    bytes.writeUInt16BE(name, i * ENTRY_BYTES);
    bytes.writeUInt32BE(value, i * ENTRY_BYTES + 2);
  });
  return bytes;
}

/**
 * Checks the client's settings, and returns the initial stream window if it changes. Other settings
 * are ignored, since the server uses no HPACK table and sends only short frames.
 * @throws ConnectionError for invalid values
 */
export function readInitialWindow(bytes: Uint8Array): number | undefined {
  if (bytes.length % ENTRY_BYTES !== 0)
    throw new ConnectionError('frameSize', 'truncated SETTINGS frame');
  let window: number | undefined;
  for (let at = 0; at < bytes.length; at += ENTRY_BYTES) {
    const name = bytes[at]! * 256 + bytes[at + 1]!;
    const value = readUint32(bytes, at + 2);
    if (name === Setting.initialWindow) {
      if (value > MAX_WINDOW)
        throw new ConnectionError('flowControl', 'the flow-control window is too large');
      window = value;
    } else if (
      (name === Setting.enablePush && value > 1) ||
      (name === Setting.maxFrameBytes && (value < MAX_PAYLOAD_BYTES || value > MAX_FRAME_SETTING))
    ) {
      throw new ConnectionError('protocol', `setting ${name} cannot be ${value}`);
    }
  }
  return window;
}
