// A named thread that runs posted jobs one at a time, in the order in which they were posted.
//
// Any thread may call any function. The queue has no size limit; an owner that needs one counts its jobs.
// Declare the queue as the last member of its owner, so that the thread ends before the data that it uses.
#pragma once

#include <pthread.h>

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

namespace fairway::daemon {

class WorkQueue {
  public:
    using Job = std::function<void()>;

    /// `name` is shown by ps and debuggers. Linux allows 15 characters.
    explicit WorkQueue(const char* name) { pthread_setname_np(thread_.native_handle(), name); }

    /// Runs the remaining jobs and those that they post, unless the queue is paused or closed.
    ~WorkQueue() {
        set(stopping_, true);
        thread_.join();
    }

    /// The job must not throw.
    void post(Job job) {
        const std::lock_guard lock(mutex_);
        if (!closed_) jobs_.push_back(std::move(job));
        changed_.notify_all();
    }

    /// Returns the job's result or exception. If the job is discarded, the future throws std::future_error.
    template<class F> std::future<std::invoke_result_t<F>> submit(F job) {
        auto task = std::make_shared<std::packaged_task<std::invoke_result_t<F>()>>(std::move(job));
        auto result = task->get_future();
        post([task = std::move(task)] { (*task)(); });
        return result;
    }

    /// Waits until all jobs have finished, then holds later jobs until resume(). Returns false, and does not
    /// pause, if that takes longer than `timeout`.
    bool pause(std::chrono::milliseconds timeout) {
        std::unique_lock lock(mutex_);
        return paused_ = changed_.wait_for(lock, timeout, [this] { return !busy_ && jobs_.empty(); });
    }

    void resume() { set(paused_, false); }

    /// Discards the waiting jobs and all later ones. A running job continues.
    void close() {
        std::deque<Job> discarded; // destroyed after the lock is released
        const std::lock_guard lock(mutex_);
        closed_ = true;
        discarded.swap(jobs_);
        changed_.notify_all();
    }

  private:
    void set(bool& flag, bool value) {
        const std::lock_guard lock(mutex_);
        flag = value;
        changed_.notify_all();
    }

    /// Returns an empty job when the thread has to end.
    Job next() {
        std::unique_lock lock(mutex_);
        const auto runnable = [this] { return !paused_ && !jobs_.empty(); };
        changed_.wait(lock, [&] { return stopping_ || runnable(); });
        if (!runnable()) return {};
        Job job = std::move(jobs_.front());
        jobs_.pop_front();
        busy_ = true;
        return job;
    }

    void run() {
        while (const Job job = next()) {
            job();
            set(busy_, false);
        }
    }

    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<Job> jobs_;
    bool busy_ = false, paused_ = false, closed_ = false, stopping_ = false;
    std::thread thread_{[this] { run(); }};
};

} // namespace fairway::daemon
