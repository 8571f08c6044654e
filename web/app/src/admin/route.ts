// The current view, kept in the URL as #SECTION?PARAMETERS so that links, reloading and Back work.
import { signal } from '@preact/signals';

interface Route {
  section: string;
  params: Record<string, string>;
  cursors: string[]; // The cursors that led to the current page of a list. They are the history entry's state.
}

const returnKey = 'chasqui console return';

function readRoute(): Route {
  const [section = '', query = ''] = location.hash.slice(1).split('?');
  const cursors = Array.isArray(history.state) ? (history.state as string[]) : [];
  return { section, params: Object.fromEntries(new URLSearchParams(query)), cursors };
}

const hashBeforeLogin = sessionStorage.getItem(returnKey);
sessionStorage.removeItem(returnKey);
if (hashBeforeLogin && !location.hash) history.replaceState(null, '', hashBeforeLogin);

export const route = signal(readRoute());
addEventListener('popstate', () => (route.value = readRoute()));

export function hrefOf(section: string, params: Route['params'] = {}): string {
  const query = new URLSearchParams(Object.entries(params).filter(([, value]) => value)).toString();
  return query ? `#${section}?${query}` : `#${section}`;
}

// Changes the filter or the page of the current list, without a new history entry.
export function updateRoute(params: Route['params'], cursors: string[] = []): void {
  history.replaceState(cursors, '', hrefOf(route.value.section, { ...route.value.params, ...params }));
  route.value = readRoute();
}

// The chat shows its login form, and then returns to /admin.
export function goToLogin(): void {
  sessionStorage.setItem(returnKey, location.hash);
  location.replace('/#admin');
}
