import './dashboard.css';
import { mount } from '../ui/index.ts';
import { App } from './app.tsx';
import { ApiClient } from './link/api-client.ts';
import { ClusterLink } from './link/cluster-link.ts';

const link = new ClusterLink(new URL('.', location.href).href);
link.start();
mount(<App link={link} api={new ApiClient(link)} />);
