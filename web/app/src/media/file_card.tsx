// An attachment that the page cannot display. Pressing it downloads the file.
import type { JSX } from 'preact';

import { save } from '../pictures.js';
import { attempt } from '../results/report.js';
import { size } from '../times.js';
import { MediaIcon } from './controls.js';
import type { Attachment } from './kinds.js';
import { mediaTexts } from './texts.js';

export function FileCard({
  message,
  index,
  file,
  isUnsupported,
  detail,
}: Attachment & { isUnsupported?: boolean; detail?: JSX.Element }): JSX.Element {
  return (
    <button
      type="button"
      class="card-line"
      onClick={() => {
        attempt(save(message, index, file.name));
      }}
    >
      <MediaIcon name="download" />
      <span>
        <bdi>{file.name}</bdi>
        <small>{size(file.sizeBytes)}</small>
        {detail}
        {isUnsupported && <small>{mediaTexts().unsupported}</small>}
      </span>
    </button>
  );
}
