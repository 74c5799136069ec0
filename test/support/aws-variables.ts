import { devNull } from 'node:os';

/** Points Amazon's client, in this process and its children, at one port of loopback only. */
export function useLocalS3(port: number): void {
  for (const name of Object.keys(process.env)) {
    if (/^(AWS|ECS|HOLDFAST)_|_proxy$/i.test(name)) delete process.env[name];
  }
  Object.assign(process.env, {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: devNull,
    AWS_SHARED_CREDENTIALS_FILE: devNull,
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
    AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
    AWS_ACCESS_KEY_ID: 'shop',
    AWS_SECRET_ACCESS_KEY: 'shop-secret',
  });
}
