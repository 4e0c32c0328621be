// Shows a record's key or value.

import {element} from './dom.js';

export const bytesElement = text => element('code', text ?? '–');
