import { Controller, Module, Post } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import * as library from 'bellwether';
import * as client from 'bellwether/client';
import * as recipes from 'bellwether/recipes';
import { runScenario } from '../scenario.cjs';
import { ClusterModule } from './cluster.module.js';

@Controller()
class AppController {
  constructor(private readonly cluster: library.Cluster<number, number>) {}

  @Post('count')
  count(): Promise<number> {
    return this.cluster.propose(1);
  }

  @Post('scenario')
  run(): Promise<object> {
    return runScenario(library, client, recipes);
  }
}

@Module({ imports: [ClusterModule], controllers: [AppController] })
class AppModule {}

async function bootstrap(): Promise<void> {
  const app = await NestFactory.create(AppModule);
  app.enableShutdownHooks();
  await app.listen(Number(process.env.PORT), '127.0.0.1');
  console.log('Ready');
}
void bootstrap();
