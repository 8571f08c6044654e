// Supplies SQLite, randomness and files from Expo's modules.
import { sqliteStorage, useHost } from '@chasqui/client/native';
import { CryptoDigestAlgorithm, digest, getRandomValues } from 'expo-crypto';
import { File, FileMode } from 'expo-file-system';
import { openDatabaseAsync } from 'expo-sqlite';

useHost({
  storage: sqliteStorage(async (store) => {
    const database = await openDatabaseAsync(`${store}.db`, { useNewConnection: true });
    return { query: (sql, parameters) => database.getAllAsync(sql, parameters), close: () => database.closeAsync() };
  }),
  random: (count) => getRandomValues(new Uint8Array(count)),
  sha256: async (bytes) => new Uint8Array(await digest(CryptoDigestAlgorithm.SHA256, bytes)),
  files: {
    size: (uri) => Promise.resolve(new File(uri).size),
    async read(uri, offset, length) {
      const handle = new File(uri).open(FileMode.ReadOnly);
      handle.offset = offset;
      return handle.readBytes(length).finally(() => handle.close());
    },
  },
});
