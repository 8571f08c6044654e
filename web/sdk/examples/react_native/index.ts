import { registerRootComponent } from 'expo';

import './host';
import { App } from './App';

registerRootComponent(App);
