// A connection by the platform's own WebSocket.
import type { Socket, SocketListener } from '../platform.js';

const openMs = 10_000;

export function openWebSocket(url: string, listener: SocketListener): Socket {
  const socket = new WebSocket(url, 'chasqui.v1');
  socket.binaryType = 'arraybuffer';
  let wasOpen = false;
  let isOver = false;
  const end = (why: string): void => {
    if (isOver) return;
    isOver = true;
    clearTimeout(timer);
    socket.close();
    listener.closed(why, 0, wasOpen ? false : undefined);
  };
  const timer = setTimeout(() => {
    end('no response');
  }, openMs);
  socket.onopen = () => {
    wasOpen = true;
    clearTimeout(timer);
    if (!isOver) listener.opened();
  };
  socket.onmessage = ({ data }) => {
    if (!isOver && data instanceof ArrayBuffer) listener.message(new Uint8Array(data));
  };
  socket.onclose = ({ code, reason }) => {
    end(reason || `the connection was lost (${String(code)})`);
  };
  return {
    send: (bytes) => {
      if (!isOver) socket.send(bytes);
    },
    close: () => {
      isOver = true;
      clearTimeout(timer);
      socket.close();
    },
  };
}
