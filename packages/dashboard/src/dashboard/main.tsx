import './dashboard.css';
import { mount } from '../ui/index.ts';
import { App } from './app.tsx';
import { ApiClient } from './link/api-client.ts';
import { ClusterLink } from './link/cluster-link.ts';
import { parseRoute } from './route.ts';

const link = new ClusterLink(new URL('.', location.href).href, parseRoute(location.hash).group);
addEventListener('hashchange', () => link.selectGroup(parseRoute(location.hash).group));
link.start();
mount(<App link={link} api={new ApiClient(link)} />);
