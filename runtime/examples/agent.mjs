// An agent's session with the official TypeScript SDK: npm install @modelcontextprotocol/client
// Usage: node agent.mjs [URL of a peer]
import { Client, StreamableHTTPClientTransport } from '@modelcontextprotocol/client';

const url = new URL('/mcp?agent=ann', process.argv[2] ?? 'http://127.0.0.1:7070');
const client = new Client({ name: 'example', version: '1' }, { versionNegotiation: { mode: 'auto' } });
await client.connect(new StreamableHTTPClientTransport(url));

async function call(name, args) {
  const result = await client.callTool({ name, arguments: args });
  if (result.isError) throw new Error(result.content[0].text);
  const { history, ...shown } = result.structuredContent;
  console.log(name, JSON.stringify(shown));
  return shown;
}

const { id } = await call('task_submit', { payload: 'Name a prime' });
await call('task_ready', {});
const { task } = await call('task_claim', { id });
await call('task_complete', { id, token: task.token, result: '7' });
await call('task_status', { id });
await client.close();
