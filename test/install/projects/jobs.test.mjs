import { testJobs } from 'holdfast';

test('a job and a schedule', async () => {
  const jobs = testJobs({ now: new Date('2030-01-01T12:00Z') });
  const sent = [];
  const mails = jobs.queue('mails');
  mails.work((mail) => sent.push(mail));
  jobs.cron('report', '0 2 * * *', () => mails.add({ subject: 'report' }, { delay: '1h' }));
  await jobs.advance('2d');
  expect(sent).toEqual([{ subject: 'report' }, { subject: 'report' }]);
});
