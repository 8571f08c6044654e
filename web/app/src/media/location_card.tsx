// A shared location. It has no map, because fetching one would reveal the place and the reader to a third party.
import type { Place } from '@chasqui/client';
import type { JSX } from 'preact';

import { contentTexts } from '../formatting/texts.js';
import { region, texts } from '../i18n.js';
import { Icon } from '../views/icon.js';

// Other systems usually have no application for geo: links.
const opensGeoLinks = navigator.userAgent.includes('Android');

export function LocationCard({ place }: { place: Place }): JSX.Element {
  const t = contentTexts();
  const [latitude, longitude] = [place.latitude.toFixed(5), place.longitude.toFixed(5)];
  const map = `https://www.openstreetmap.org/?mlat=${latitude}&mlon=${longitude}#map=16/${latitude}/${longitude}`;
  const accuracy = place.accuracyMeters?.toLocaleString(region.value, { style: 'unit', unit: 'meter' });
  return (
    <div class="location">
      <p class="card-line">
        <Icon name="place" />
        <span>
          <bdi class="name">{place.name || texts.value.place}</bdi>
          <small>
            <bdi dir="ltr">{`${latitude}, ${longitude}`}</bdi>
          </small>
          {Boolean(place.accuracyMeters) && <small>{t.accuracy(accuracy ?? '')}</small>}
        </span>
      </p>
      <a class="card-action" href={map} target="_blank" rel="noopener noreferrer">
        {t.openMap}
      </a>
      {opensGeoLinks && (
        <a class="card-action" href={`geo:${latitude},${longitude}?q=${latitude},${longitude}`}>
          {t.openMapApp}
        </a>
      )}
    </div>
  );
}
